package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.Flow.Kind;
import io.escrowmq.spi.protocol.Flow.Volume;
import io.escrowmq.spi.protocol.Flow.Window;
import io.escrowmq.spi.protocol.security.Action;
import java.util.Optional;

/**
 * Reports topic and group throughput under the names that RocketMQ's admin tools use: {@code
 * TOPIC_PUT_NUMS} and {@code TOPIC_PUT_SIZE} by topic, {@code GROUP_GET_NUMS}, {@code
 * GROUP_GET_SIZE} and {@code SNDBCK_PUT_NUMS} by {@code topic@group}, and {@code BROKER_PUT_NUMS}
 * and {@code BROKER_GET_NUMS} by cluster.
 */
final class StatsAdminHandler {
  private final BrokerServices services;

  StatsAdminHandler(BrokerServices services) {
    this.services = services;
  }

  /**
   * Handles request 315, which returns the statistic {@code name} for the topic or {@code
   * topic@group} in {@code key}, over the last minute, hour and day.
   */
  RemotingResponse handle(String name, String key) {
    Optional<Volume> found =
        switch (name) {
          case "TOPIC_PUT_NUMS", "TOPIC_PUT_SIZE" -> volume(Kind.SENT, key);
          case "GROUP_GET_NUMS", "GROUP_GET_SIZE" -> volume(Kind.PULLED, key);
          case "SNDBCK_PUT_NUMS" -> volume(Kind.GIVEN_BACK, key);
          case "BROKER_PUT_NUMS" -> brokerVolume(Kind.SENT, key);
          case "BROKER_GET_NUMS" -> brokerVolume(Kind.PULLED, key);
          default -> {
            AdminRequestDispatcher.requireClusterPermission(services, Action.GET);
            yield Optional.empty();
          }
        };
    boolean bytes = name.endsWith("_SIZE");
    return found
        .map(volume ->
            RemotingResponse.json(
                object(
                    "statsDay", json(volume.day(), bytes),
                    "statsHour", json(volume.hour(), bytes),
                    "statsMinute", json(volume.minute(), bytes))))
        .orElseGet(() ->
            RemotingResponse.error(
                ResponseCodes.SYSTEM_ERROR,
                "The stats <%s> <%s> not exist: nothing of this kind happened in the last day"
                    .formatted(name, key)));
  }

  private Optional<Volume> brokerVolume(Kind kind, String cluster) {
    return flow().ofBroker(kind).filter(_ -> cluster.equals(services.identity().cluster()));
  }

  private Optional<Volume> volume(Kind kind, String key) {
    // Split topic@group at the last '@', because group names cannot contain that character.
    int at = kind == Kind.SENT ? -1 : key.lastIndexOf('@');
    String topic = at < 0 ? key : key.substring(0, at);
    return flow().of(kind, topic, at < 0 ? "" : key.substring(at + 1));
  }

  private static Object json(Window window, boolean bytes) {
    long sum = bytes ? window.bytes() : window.messages();
    double average = window.messages() == 0 ? 0 : (double) sum / window.messages();
    double perSecond = bytes ? window.bytesPerSecond() : window.messagesPerSecond();
    return object("avgpt", average, "sum", sum, "tps", perSecond);
  }

  /** Returns the messages per second during the last minute, or 0 if there was no traffic. */
  static double perSecond(BrokerServices services, Kind kind, String topic, String group) {
    return services
        .operations()
        .traffic()
        .of(kind, topic, group)
        .map(volume -> volume.minute().messagesPerSecond())
        .orElse(0.0);
  }

  private Flow flow() {
    return services.operations().traffic();
  }
}
