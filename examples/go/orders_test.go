package shop

import (
	"context"
	"log"
	"testing"

	"github.com/segmentio/kafka-go"
)

var broker *Broker

func TestMain(m *testing.M) {
	var err error
	if broker, err = SetUpSuiteBroker(Args{"topics": []string{"orders"}}); err != nil {
		log.Fatal(err)
	}
	m.Run()
	if err := broker.Stop(); err != nil {
		log.Fatal("ottla: ", err)
	}
}

func TestAnOrderArrivesAfterARetry(t *testing.T) {
	broker.Use(t)
	broker.Call(t, "inject", Args{"api": "Produce", "error": "NOT_ENOUGH_REPLICAS", "times": 1})
	writer := kafka.Writer{Addr: kafka.TCP(broker.Brokers...), Topic: "orders", BatchSize: 1, RequiredAcks: kafka.RequireAll}
	defer writer.Close()

	if err := writer.WriteMessages(context.Background(), kafka.Message{Value: []byte("tea")}); err != nil {
		t.Fatal(err)
	}

	broker.Call(t, "waitForMessages", Args{"topic": "orders", "count": 1, "where": Args{"value": []byte("tea")}})
}
