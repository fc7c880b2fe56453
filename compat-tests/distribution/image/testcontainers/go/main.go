// With the name of an image as its argument, this uses the Kafka module of Testcontainers for Go.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	client "github.com/segmentio/kafka-go"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
)

func main() {
	if err := check("default", ""); err != nil {
		log.Fatal(err)
	}
	// The module's own example has this id, which is no UUID.
	if err := check("WithClusterID", "test-cluster"); err != nil {
		log.Fatal(err)
	}
}

func check(name, clusterID string) error {
	fmt.Println(name)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	var options []testcontainers.ContainerCustomizer
	if clusterID != "" {
		options = append(options, kafka.WithClusterID(clusterID))
	}
	container, err := kafka.Run(ctx, os.Args[1], options...)
	defer testcontainers.TerminateContainer(container)
	if container != nil {
		defer printLog(container)
	}
	if err != nil {
		return err
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		return err
	}
	return produceAndConsume(ctx, brokers)
}

func printLog(container testcontainers.Container) {
	if lines, err := container.Logs(context.Background()); err == nil {
		io.Copy(os.Stderr, lines)
	}
}

func produceAndConsume(ctx context.Context, brokers []string) error {
	leader, err := client.DialLeader(ctx, "tcp", brokers[0], "orders", 0)
	if err != nil {
		return err
	}
	defer leader.Close()
	if _, err := leader.WriteMessages(client.Message{Value: []byte("tea")}); err != nil {
		return err
	}
	reader := client.NewReader(client.ReaderConfig{
		Brokers: brokers, Topic: "orders", GroupID: "billing",
		MaxWait: time.Second, JoinGroupBackoff: 100 * time.Millisecond,
	})
	defer reader.Close()
	message, err := reader.ReadMessage(ctx)
	if err == nil && string(message.Value) != "tea" {
		return fmt.Errorf("received %q", message.Value)
	}
	return err
}
