package main

import (
	"context"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func franzClient(brokers []string, rest ...kgo.Opt) (*kgo.Client, error) {
	// It retries indefinitely, and only its log shows why.
	logger := kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, nil)
	options := append(rest, kgo.SeedBrokers(brokers...), kgo.ClientID("franz-go"), kgo.WithLogger(logger))
	if credentials != nil {
		mechanism := map[string]sasl.Mechanism{
			"SCRAM-SHA-512": scram.Auth{User: credentials.user, Pass: credentials.password}.AsSha512Mechanism(),
			"SCRAM-SHA-256": scram.Auth{User: credentials.user, Pass: credentials.password}.AsSha256Mechanism(),
			"PLAIN":         plain.Auth{User: credentials.user, Pass: credentials.password}.AsMechanism(),
			"OAUTHBEARER":   oauth.Auth{Token: credentials.password}.AsMechanism(),
		}[credentials.mechanism]
		options = append(options, kgo.DialTLSConfig(credentials.tls), kgo.SASL(mechanism))
	}
	return kgo.NewClient(options...)
}

func writeFranz(ctx context.Context, brokers []string, topic string, records []record) error {
	client, err := franzClient(brokers, kgo.ProducerBatchCompression(kgo.GzipCompression()))
	if err != nil {
		return err
	}
	defer client.Close()
	for _, each := range records {
		next := &kgo.Record{Topic: topic, Key: []byte(each.key), Value: []byte(each.value)}
		if err := client.ProduceSync(ctx, next).FirstErr(); err != nil {
			return err
		}
	}
	return nil
}

func readFranz(ctx context.Context, brokers []string, topic, group string, print func(int64, []byte) bool) error {
	client, err := franzClient(
		brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.DisableAutoCommit(),
	)
	if err != nil {
		return err
	}
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		isEnd := false
		fetches.EachRecord(func(each *kgo.Record) { isEnd = !print(each.Offset, each.Value) || isEnd })
		if isEnd {
			return client.CommitUncommittedOffsets(ctx)
		}
	}
}
