package billing

import (
	"context"
	"log"

	"github.com/segmentio/kafka-go"
)

func RunKafkaGo(ctx context.Context, brokers []string, handle Handler) error {
	writer := kafka.Writer{Addr: kafka.TCP(brokers...), RequiredAcks: kafka.RequireAll, BatchSize: 1}
	defer writer.Close()
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: "billing", Topic: "orders"})
	defer reader.Close()
	send := func(topic string, value []byte) error {
		return writer.WriteMessages(ctx, kafka.Message{Topic: topic, Value: value})
	}
	for {
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			return err
		}
		if err := handle(message.Value, send); err != nil {
			return err
		}
		// A commit can fail in a rebalance. The group then gets the message again.
		if err := reader.CommitMessages(ctx, message); err != nil {
			log.Print(err)
		}
	}
}
