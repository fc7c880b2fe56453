// Carries out a job of ../../serializers.ts with franz-go and its package sr.
package main

import (
	"context"
	"encoding/json"
	"os"

	"github.com/bufbuild/protocompile"
	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/dynamicpb"
)

type order struct {
	Writer   string `avro:"writer" json:"writer"`
	ID       int64  `avro:"id" json:"id"`
	Customer struct {
		Name string   `avro:"name" json:"name"`
		Tags []string `avro:"tags" json:"tags"`
	} `avro:"customer" json:"customer"`
	Counts map[string]int `avro:"counts" json:"counts"`
	Note   *string        `avro:"note" json:"note"`
}

type step struct {
	Topic, Key, Mode string
	Format           sr.SchemaType
	Value            order
}

var job struct {
	Broker, RegistryURL, Username, Password string
	Schemas                                 map[string]struct{ Reference, Customer, Order string }
	Writes, Reads                           []step
}

var (
	ctx      = context.Background()
	header   sr.ConfluentHeader
	registry *sr.Client
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// The text of the one reference, as the registry has it.
func referenced(schema sr.Schema) string {
	reference := schema.References[0]
	return must(registry.SchemaByVersion(ctx, reference.Subject, reference.Version)).Schema.Schema
}

func avroOf(schema sr.Schema) avro.Schema {
	cache := &avro.SchemaCache{}
	must(avro.ParseWithCache(referenced(schema), "", cache))
	return must(avro.ParseWithCache(schema.Schema, "", cache))
}

// Compiles the text that the registry has printed, which others have sent as a descriptor.
func messageOf(schema sr.Schema, indexes []int) *dynamicpb.Message {
	files := map[string]string{"main": schema.Schema, schema.References[0].Name: referenced(schema)}
	resolver := &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)}
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(resolver)}
	message := must(compiler.Compile(ctx, "main"))[0].Messages().Get(indexes[0])
	for _, index := range indexes[1:] {
		message = message.Messages().Get(index)
	}
	return dynamicpb.NewMessage(message)
}

func schemaFor(s step) sr.SubjectSchema {
	subject, files := s.Topic+"-value", job.Schemas[s.Format.String()]
	if s.Mode == "latest" {
		return must(registry.SchemaByVersion(ctx, subject, -1))
	}
	find := registry.CreateSchema
	if s.Mode == "lookup" {
		find = registry.LookupSchema
	}
	customer := must(find(ctx, files.Reference, sr.Schema{Schema: files.Customer, Type: s.Format}))
	references := []sr.SchemaReference{
		{Name: files.Reference, Subject: files.Reference, Version: customer.Version},
	}
	schema := sr.Schema{Schema: files.Order, Type: s.Format, References: references}
	return must(find(ctx, subject, schema))
}

func serialize(s step) []byte {
	found := schemaFor(s)
	var indexes []int
	payload := must(json.Marshal(s.Value))
	switch s.Format {
	case sr.TypeAvro:
		payload = must(avro.Marshal(avroOf(found.Schema), s.Value))
	case sr.TypeProtobuf:
		indexes = []int{0}
		if s.Mode == "nested" {
			indexes = []int{1, 0}
		}
		message := messageOf(found.Schema, indexes)
		check(protojson.Unmarshal(payload, message))
		payload = must(proto.Marshal(message))
	}
	return append(must(header.AppendEncode(nil, found.ID, indexes)), payload...)
}

func deserialize(record *kgo.Record) (value order) {
	var schema sr.Schema
	payload := record.Value
	if len(record.Headers) > 0 {
		guid, indexes, err := header.DecodeGUID(record.Headers[0].Value)
		check(err)
		schema, payload = must(registry.SchemaByGUID(ctx, guid)).Schema, append(indexes, payload...)
	} else {
		id, rest, err := header.DecodeID(payload)
		check(err)
		schema, payload = must(registry.SchemaByID(ctx, id)), rest
	}
	switch schema.Type {
	case sr.TypeAvro:
		check(avro.Unmarshal(avroOf(schema), payload, &value))
		return value
	case sr.TypeProtobuf:
		indexes, rest, err := header.DecodeIndex(payload, 0)
		check(err)
		message := messageOf(schema, indexes)
		check(proto.Unmarshal(rest, message))
		payload = must(protojson.Marshal(message))
	}
	check(json.Unmarshal(payload, &value))
	return value
}

func main() {
	check(json.Unmarshal([]byte(os.Args[1]), &job))
	registry = must(sr.NewClient(sr.URLs(job.RegistryURL), sr.BasicAuth(job.Username, job.Password)))
	login := plain.Auth{User: job.Username, Pass: job.Password}.AsMechanism()
	// kafkajs cannot read the default, Snappy.
	compression := kgo.ProducerBatchCompression(kgo.GzipCompression())
	kafka := must(kgo.NewClient(kgo.SeedBrokers(job.Broker), kgo.SASL(login), compression))
	for _, s := range job.Writes {
		record := &kgo.Record{Topic: s.Topic, Key: []byte(s.Key), Value: serialize(s)}
		check(kafka.ProduceSync(ctx, record).FirstErr())
	}
	wanted, values := map[string]bool{}, map[string]order{}
	for _, s := range job.Reads {
		wanted[s.Key] = true
		kafka.AddConsumeTopics(s.Topic)
	}
	for len(values) < len(wanted) {
		fetches := kafka.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			if wanted[string(record.Key)] {
				values[string(record.Key)] = deserialize(record)
			}
		}
	}
	check(json.NewEncoder(os.Stdout).Encode(values))
}
