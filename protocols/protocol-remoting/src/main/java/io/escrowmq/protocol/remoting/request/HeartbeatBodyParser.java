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
    boolean active = data.textOr("consumeType", "").equals("CONSUME_ACTIVELY");
    boolean broadcasting = data.textOr("messageModel", "").equals("BROADCASTING");
    return new Heartbeat.Consumer(
        data.text("groupName"),
        active ? ConsumeType.ACTIVELY : ConsumeType.PASSIVELY,
        broadcasting ? MessageModel.BROADCASTING : MessageModel.CLUSTERING,
        switch (data.textOr("consumeFromWhere", "")) {
          case "CONSUME_FROM_FIRST_OFFSET", "CONSUME_FROM_MIN_OFFSET" -> ConsumeFrom.FIRST_OFFSET;
          case "CONSUME_FROM_TIMESTAMP" -> ConsumeFrom.TIMESTAMP;
          // Pull consumers get FIRST_OFFSET, so that the broker does not store the end offset for
          // them. Official pull consumers report CONSUME_FROM_LAST_OFFSET regardless of their
          // setting, and choose their start offset themselves.
          default -> active ? ConsumeFrom.FIRST_OFFSET : ConsumeFrom.LAST_OFFSET;
        },
        data.objects("subscriptionDataSet").stream()
            .map(HeartbeatBodyParser::subscription)
            .collect(Collectors.toSet()));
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
