package io.escrowmq.protocol.remoting.request;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Heartbeat.ConsumeFrom;
import io.escrowmq.spi.protocol.Heartbeat.ConsumeType;
import io.escrowmq.spi.protocol.Heartbeat.MessageModel;
import io.escrowmq.spi.protocol.Subscription;
import java.util.stream.Collectors;

/**
 * Parses the body of request 34, which lists the groups and subscriptions of one client process
 * (Apache RocketMQ remoting protocol, {@code HeartbeatData}).
 */
final class HeartbeatBodyParser {

  private HeartbeatBodyParser() {}

  static RemotingRequest.HeartBeat parse(JsonObject root) {
    return new RemotingRequest.HeartBeat(
        new Heartbeat(
            root.text("clientID"),
            root.objects("producerDataSet").stream()
                .map(data -> data.text("groupName"))
                .collect(Collectors.toSet()),
            root.objects("consumerDataSet").stream().map(HeartbeatBodyParser::consumer).toList()),
        root.flag("withoutSub") || root.flag("isWithoutSub"));
  }

  private static Heartbeat.Consumer consumer(JsonObject data) {
    String type = WireEnum.CONSUME_TYPE.read(data, "CONSUME_PASSIVELY");
    boolean active = type.equals("CONSUME_ACTIVELY");
    boolean broadcasting = WireEnum.MESSAGE_MODEL.read(data, "CLUSTERING").equals("BROADCASTING");
    return new Heartbeat.Consumer(
        data.text("groupName"),
        active ? ConsumeType.ACTIVELY : ConsumeType.PASSIVELY,
        broadcasting ? MessageModel.BROADCASTING : MessageModel.CLUSTERING,
        startOf(data, active),
        data.objects("subscriptionDataSet").stream()
            .map(HeartbeatBodyParser::subscription)
            .collect(Collectors.toSet()),
        data.flag("temporary"),
        type.equals("CONSUME_POP"),
        data.flag("groupDefaults"));
  }

  /**
   * Returns LAST_OFFSET only if the client certainly asks for it, because the broker then stores
   * the end of each queue as a new group's offset. With FIRST_OFFSET, the client chooses its start
   * itself. An unknown value is not refused, because the Go client can send UNKNOWN.
   */
  private static ConsumeFrom startOf(JsonObject data, boolean active) {
    return switch (WireEnum.CONSUME_FROM.find(data).orElse("")) {
      case "CONSUME_FROM_TIMESTAMP" -> ConsumeFrom.TIMESTAMP;
      // Official pull consumers report CONSUME_FROM_LAST_OFFSET regardless of their setting.
      case "CONSUME_FROM_LAST_OFFSET", "CONSUME_FROM_MAX_OFFSET" ->
          active ? ConsumeFrom.FIRST_OFFSET : ConsumeFrom.LAST_OFFSET;
      default -> ConsumeFrom.FIRST_OFFSET;
    };
  }

  static Subscription subscription(JsonObject data) {
    return new Subscription(
        data.text("topic"),
        data.flag("classFilterMode")
            ? Subscription.CLASS_FILTER
            : data.textOr("expressionType", Subscription.TAG),
        data.textOr("subString", Subscription.ALL),
        data.numberOr("subVersion", 0));
  }
}
