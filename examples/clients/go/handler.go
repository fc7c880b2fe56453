package billing

type Handler func(value []byte, send Sender) error

type Sender func(topic string, value []byte) error
