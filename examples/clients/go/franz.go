package billing

import (
	"context"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func RunFranzGo(ctx context.Context, brokers []string, handle Handler) error {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(brokers...),
		kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
		kgo.AutoCommitMarks(),
		kgo.AutoCommitInterval(100*time.Millisecond),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	send := func(topic string, value []byte) error {
		return client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: value}).FirstErr()
	}
	for {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := fetches.Err(); err != nil {
			log.Print(err)
		}
		for _, record := range fetches.Records() {
			if err := handle(record.Value, send); err != nil {
				return err
			}
			client.MarkCommitRecords(record)
		}
	}
}
