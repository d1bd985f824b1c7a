package main

import (
	"context"
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	"github.com/segmentio/kafka-go/sasl/plain"
	"github.com/segmentio/kafka-go/sasl/scram"
)

// kafkaGoMechanism needs credentials; kafka-go has no OAUTHBEARER.
func kafkaGoMechanism() (sasl.Mechanism, error) {
	switch credentials.mechanism {
	case "SCRAM-SHA-512":
		return scram.Mechanism(scram.SHA512, credentials.user, credentials.password)
	case "SCRAM-SHA-256":
		return scram.Mechanism(scram.SHA256, credentials.user, credentials.password)
	case "PLAIN":
		return plain.Mechanism{Username: credentials.user, Password: credentials.password}, nil
	}
	return nil, fmt.Errorf("kafka-go has no %s", credentials.mechanism)
}

func writeKafkaGo(ctx context.Context, brokers []string, topic string, records []record) error {
	writer := &kafka.Writer{
		Addr: kafka.TCP(brokers...), Topic: topic, RequiredAcks: kafka.RequireAll, Compression: kafka.Gzip,
		BatchTimeout: time.Millisecond,
	}
	if credentials != nil {
		mechanism, err := kafkaGoMechanism()
		if err != nil {
			return err
		}
		writer.Transport = &kafka.Transport{TLS: credentials.tls, SASL: mechanism}
	}
	for _, each := range records {
		if err := writer.WriteMessages(ctx, kafka.Message{Key: []byte(each.key), Value: []byte(each.value)}); err != nil {
			return err
		}
	}
	return writer.Close()
}

func readKafkaGo(ctx context.Context, brokers []string, topic, group string, print func(int64, []byte) bool) error {
	config := kafka.ReaderConfig{Brokers: brokers, Topic: topic, GroupID: group, StartOffset: kafka.FirstOffset}
	if credentials != nil {
		mechanism, err := kafkaGoMechanism()
		if err != nil {
			return err
		}
		config.Dialer = &kafka.Dialer{Timeout: 10 * time.Second, DualStack: true, TLS: credentials.tls, SASLMechanism: mechanism}
	}
	reader := kafka.NewReader(config)
	for {
		message, err := reader.FetchMessage(ctx)
		if err != nil {
			return err
		}
		isEnd := !print(message.Offset, message.Value)
		if isEnd {
			if err := reader.CommitMessages(ctx, message); err != nil {
				return err
			}
			return reader.Close()
		}
	}
}
