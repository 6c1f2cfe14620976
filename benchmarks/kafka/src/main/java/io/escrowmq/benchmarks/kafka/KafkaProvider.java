package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Contender;
import java.io.IOException;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** The service provider through which the benchmark finds this module. */
public final class KafkaProvider implements Contender.Provider {
  @Override
  public String name() {
    return "Kafka Streams " + AppInfoParser.getVersion();
  }

  @Override
  public Contender start(Conditions conditions) throws IOException, InterruptedException {
    return new KafkaContender(conditions);
  }
}
