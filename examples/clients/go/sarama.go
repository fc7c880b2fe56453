package billing

import (
	"context"
	"time"

	"github.com/IBM/sarama"
)

func RunSarama(ctx context.Context, brokers []string, handle Handler) error {
	config := sarama.NewConfig()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Interval = 100 * time.Millisecond
	producer, err := sarama.NewSyncProducer(brokers, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	group, err := sarama.NewConsumerGroup(brokers, "billing", config)
	if err != nil {
		return err
	}
	defer group.Close()
	send := func(topic string, value []byte) error {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.ByteEncoder(value)})
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for ctx.Err() == nil { // Consume returns at each rebalance.
		if err := group.Consume(ctx, []string{"orders"}, member{handle, send, stop}); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

type member struct {
	handle Handler
	send   Sender
	stop   context.CancelCauseFunc
}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		if err := m.handle(message.Value, m.send); err != nil {
			m.stop(err)
			return err
		}
		session.MarkMessage(message, "")
	}
	return nil
}
