package main

import (
	"context"
	"errors"

	"github.com/IBM/sarama"
	"github.com/xdg-go/scram"
)

// scramClient implements SCRAM for sarama, which has no implementation of its own.
type scramClient struct {
	*scram.ClientConversation
	hash scram.HashGeneratorFcn
}

func (client *scramClient) Begin(user, password, authzID string) error {
	made, err := client.hash.NewClient(user, password, authzID)
	if err == nil {
		client.ClientConversation = made.NewConversation()
	}
	return err
}

func (credentials *login) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: credentials.password}, nil
}

func saramaConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.ClientID = "sarama"
	config.Producer.Return.Successes = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Compression = sarama.CompressionGZIP
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Enable = false
	if credentials != nil {
		config.Net.TLS.Enable, config.Net.TLS.Config = true, credentials.tls
		config.Net.SASL.Enable, config.Net.SASL.Mechanism = true, sarama.SASLMechanism(credentials.mechanism)
		config.Net.SASL.User, config.Net.SASL.Password, config.Net.SASL.TokenProvider = credentials.user, credentials.password, credentials
		config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient {
			if credentials.mechanism == sarama.SASLTypeSCRAMSHA256 {
				return &scramClient{hash: scram.SHA256}
			}
			return &scramClient{hash: scram.SHA512}
		}
	}
	return config
}

func writeSarama(_ context.Context, brokers []string, topic string, records []record) error {
	producer, err := sarama.NewSyncProducer(brokers, saramaConfig())
	if err != nil {
		return err
	}
	for _, each := range records {
		message := &sarama.ProducerMessage{Topic: topic, Key: sarama.StringEncoder(each.key), Value: sarama.StringEncoder(each.value)}
		if _, _, err := producer.SendMessage(message); err != nil {
			return err
		}
	}
	return producer.Close()
}

type saramaReader struct {
	print func(int64, []byte) bool
	stop  context.CancelFunc
}

func (saramaReader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (saramaReader) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (reader saramaReader) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case message := <-claim.Messages():
			if message == nil {
				return nil
			}
			session.MarkMessage(message, "")
			if !reader.print(message.Offset, message.Value) {
				session.Commit()
				reader.stop()
				return nil
			}
		case <-session.Context().Done():
			return nil
		}
	}
}

func readSarama(ctx context.Context, brokers []string, topic, group string, print func(int64, []byte) bool) error {
	consumer, err := sarama.NewConsumerGroup(brokers, group, saramaConfig())
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for ctx.Err() == nil {
		if err := consumer.Consume(ctx, []string{topic}, saramaReader{print, stop}); err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
	}
	return consumer.Close()
}
