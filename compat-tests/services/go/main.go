// The host for Go, with the services for kafka-go. See ../README.md.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

type request struct {
	ID      int
	Command string
	Name    string
	Options struct {
		Servers, Group, Variant string
		ShortIntervals          bool
	}
}

var services = map[string]func(context.Context, request) error{"slow-go": slow, "billing": billing}

func main() {
	stops := map[int]context.CancelFunc{}
	fmt.Println("0 ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var service request
		if err := json.Unmarshal(lines.Bytes(), &service); err != nil {
			log.Fatal(err)
		}
		switch service.Command {
		case "run":
			ctx, stop := context.WithCancel(context.Background())
			stops[service.ID] = stop
			go func() {
				if err := services[service.Name](ctx, service); ctx.Err() == nil {
					fmt.Println(service.ID, "failed", err)
				}
				fmt.Println(service.ID, "exited")
			}()
		case "stop":
			stops[service.ID]()
		default:
			log.Fatal("unsupported command: ", service.Command)
		}
	}
}

// See idle/frameworks.ts.
func slow(ctx context.Context, service request) error {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{service.Options.Servers},
		GroupID: service.Options.Group,
		Topic:   "orders",
	})
	defer reader.Close()
	writer := kafka.Writer{Addr: kafka.TCP(service.Options.Servers), Topic: "invoices"}
	defer writer.Close()
	fmt.Println(service.ID, "started")
	for {
		// ReadMessage would commit the order before it is handled.
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			return err
		}
		var order struct{ DelaysMs []int }
		if err := json.Unmarshal(message.Value, &order); err != nil {
			return err
		}
		for _, delayMs := range order.DelaysMs {
			time.Sleep(time.Duration(delayMs) * time.Millisecond)
			if err := writer.WriteMessages(ctx, kafka.Message{Value: message.Value}); err != nil {
				return err
			}
		}
		if err := reader.CommitMessages(ctx, message); err != nil {
			// After a rebalance, the reader gets the order again.
			fmt.Println(service.ID, "log", err)
		}
	}
}

// See guarantees/cases.ts.
func billing(ctx context.Context, service request) error {
	options := service.Options
	brokers := strings.Split(options.Servers, ",")
	config := kafka.ReaderConfig{Brokers: brokers, GroupID: options.Group, Topic: "orders"}
	if options.ShortIntervals {
		config.HeartbeatInterval = 200 * time.Millisecond
	}
	if strings.HasSuffix(options.Variant, "commit-interval") {
		config.CommitInterval = time.Second
	}
	reader := kafka.NewReader(config)
	defer reader.Close()
	writer := kafka.Writer{
		Addr:         kafka.TCP(brokers...),
		Topic:        "invoices",
		BatchSize:    1,
		RequiredAcks: kafka.RequireAll,
	}
	defer writer.Close()
	commitsFirst := strings.HasPrefix(options.Variant, "read-message")
	next := reader.FetchMessage
	if commitsFirst {
		next = reader.ReadMessage
	}
	fmt.Println(service.ID, "started")
	for {
		order, err := next(ctx)
		if err != nil {
			return err
		}
		invoice := kafka.Message{Key: order.Key, Value: order.Value}
		if err := writer.WriteMessages(ctx, invoice); err != nil {
			return err
		}
		if commitsFirst {
			continue
		}
		if err := reader.CommitMessages(ctx, order); err != nil {
			return err
		}
	}
}
