package shop

import (
	"context"
	"os"
	"testing"

	"github.com/segmentio/kafka-go"
)

func TestAnOrderReachesKafka(t *testing.T) {
	ottla(t, "reset", `{}`)
	writer := kafka.Writer{Addr: kafka.TCP(os.Getenv("KAFKA_BROKERS")), Topic: "orders", BatchSize: 1}
	defer writer.Close()

	if err := writer.WriteMessages(context.Background(), kafka.Message{Value: []byte("tea")}); err != nil {
		t.Fatal(err)
	}

	ottla(t, "waitForMessages", `{"topic": "orders", "count": 1, "where": {"value": "tea"}}`)
}
