package io.escrowmq.samples.bank.contract;

import java.time.Duration;
import org.apache.rocketmq.client.ClientConfig;

/**
 * The connection settings of one service instance.
 *
 * @param nameServer {@code host:port} of the name server
 * @param topic the topic of the transfers
 * @param group the producer or consumer group, shared by all instances of a service
 * @param instance the name of this instance, unique within the group
 */
public record ClientSettings(String nameServer, String topic, String group, String instance) {
  // A client registers with a restarted server at its next heartbeat. The default of 30 s is fine
  // in production, but long for a demo.
  private static final Duration HEARTBEAT = Duration.ofSeconds(2);

  /** Applies these settings to a producer or consumer that has not been started. */
  public void applyTo(ClientConfig client) {
    client.setNamesrvAddr(nameServer);
    client.setInstanceName(instance);
    client.setHeartbeatBrokerInterval((int) HEARTBEAT.toMillis());
    client.setPollNameServerInterval((int) HEARTBEAT.toMillis());
  }
}
