package io.escrowmq.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A request of each kind, about one topic and one group. */
final class EveryRequest {
  static final String TOPIC = "secret";
  static final String GROUP = "others";

  private EveryRequest() {}

  static List<Integer> codes() throws IllegalAccessException {
    List<Integer> codes = new ArrayList<>();
    for (Field field : RequestCodes.class.getFields()) {
      if (Modifier.isStatic(field.getModifiers()) && field.getType() == int.class) {
        codes.add(field.getInt(null));
      }
    }
    return codes;
  }

  private static List<String> words(String text) {
    return List.of(text.split(" ", -1));
  }

  /** Every field that some request needs. */
  static Map<String, String> fields() {
    Map<String, String> fields = new HashMap<>();
    fields.putAll(Map.of("a", "pg", "b", TOPIC, "e", "0", "f", "0", "g", "5"));
    for (String topic : words("topic originTopic")) {
      fields.put(topic, TOPIC);
    }
    for (String group :
        words("group groupName consumerGroup producerGroup srcGroup destGroup compareGroup")) {
      fields.put(group, GROUP);
    }
    for (String number :
        words(
            "queueId queueOffset offset timestamp maxMsgNums sysFlag maxNum "
                + "beginTimestamp endTimestamp commitOffset tranStateTableOffset "
                + "commitLogOffset commitOrRollback delayLevel bornTimestamp "
                + "invisibleTime pollTime initMode index count popTime bornTime")) {
      fields.put(number, "0");
    }
    for (String number : words("readQueueNums writeQueueNums perm calls intervalNanos")) {
      fields.put(number, "4");
    }
    for (String text :
        words(
            "clientID clientId msgId key namespace value cluster brokerName "
                + "recallHandle statsName statsKey filterGroups username saga reason site")) {
      fields.put(text, "x");
    }
    fields.putAll(Map.of("source", "x", "epoch", "1", "holder", "x", "member", "x"));
    fields.putAll(Map.of("waitingRows", "0", "oldestAgeMs", "0", "rejectedRows", "0"));
    fields.put("readable", "false");
    fields.put("step", "LEASES");
    fields.put("subject", "User:x");
    fields.put("keyPrefix", "journal.");
    fields.putAll(Map.of("transactionId", "x", "transactionKey", "x", "sequence", "0"));
    fields.putAll(Map.of("decision", "ROLLBACK", "properties", ""));
    fields.put("extraInfo", "0 1 1 1 0 x 0 0");
    return fields;
  }

  static byte[] body(int code) {
    if (code == RequestCodes.SEND_BATCH_MESSAGE) {
      // One message of nothing: its size, its numbers, all 0.
      return ByteBuffer.allocate(22).putInt(22).array();
    }
    if (code == RequestCodes.REPORT_PROGRESS) {
      return new byte[0]; // no entries
    }
    if (code == RequestCodes.OUTBOX_REPORT) {
      return new byte[2]; // no rejected rows
    }
    if (code == RequestCodes.OUTBOX_APPEND) {
      return new byte[8]; // an empty identity and no messages
    }
    if (code == RequestCodes.OUTBOX_RECONCILE) {
      return new byte[21]; // an empty origin and empty lists
    }
    if (code >= RequestCodes.TAKE_TASKS && code <= RequestCodes.OPEN_STREAMS) {
      return ofStreams(code);
    }
    String queue = "{\"topic\":\"secret\",\"brokerName\":\"test-broker\",\"queueId\":0}";
    String entry = "{\"resource\":\"*\",\"actions\":[\"All\"],\"decision\":\"Allow\"}";
    String text =
        switch (code) {
          case RequestCodes.HEART_BEAT ->
              "{\"clientID\":\"x\",\"consumerDataSet\":[{\"groupName\":\"others\"}]}";
          case RequestCodes.CHECK_CLIENT_CONFIG ->
              "{\"group\":\"others\",\"subscriptionData\":{\"topic\":\"secret\"}}";
          case RequestCodes.LOCK_BATCH_MQ, RequestCodes.UNLOCK_BATCH_MQ ->
              "{\"consumerGroup\":\"others\",\"clientId\":\"x\",\"mqSet\":[" + queue + "]}";
          case RequestCodes.UPDATE_AND_CREATE_TOPIC_LIST ->
              "{\"topicConfigList\":[{\"topicName\":\"secret\"}]}";
          case RequestCodes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP -> "{\"groupName\":\"others\"}";
          case RequestCodes.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST ->
              "{\"groupConfigList\":[{\"groupName\":\"others\"}]}";
          case RequestCodes.QUERY_ASSIGNMENT, RequestCodes.SET_MESSAGE_REQUEST_MODE ->
              "{\"consumerGroup\":\"others\",\"topic\":\"secret\"}";
          case RequestCodes.BATCH_ACK_MESSAGE ->
              "{\"acks\":[{\"c\":\"others\",\"t\":\"secret\",\"pt\":1,\"b\":\"AQ==\"}]}";
          case RequestCodes.AUTH_CREATE_ACL, RequestCodes.AUTH_UPDATE_ACL ->
              "{\"policies\":[{\"entries\":[" + entry + "]}]}";
          case RequestCodes.DELETE_TOPIC_IN_BROKER_LIST -> "{\"topicList\":[\"secret\"]}";
          case RequestCodes.DELETE_SUBSCRIPTION_GROUP_LIST -> "{\"groupNameList\":[\"others\"]}";
          default -> "{}";
        };
    return text.getBytes(UTF_8);
  }

  private static byte[] ofStreams(int code) {
    return switch (code) {
      case RequestCodes.TAKE_TASKS ->
          new Take(GROUP, "x", 0, "x", Take.Wish.SHARE, 100, List.of()).bytes();
      case RequestCodes.READ_STATE -> new ReadState(GROUP, "x", List.of(), List.of()).bytes();
      case RequestCodes.READ_EVENTS -> new ReadEvents(GROUP, "x", 0, 0, false, List.of()).bytes();
      case RequestCodes.OPEN_STREAMS ->
          new Open(
                  GROUP,
                  Optional.of(
                      new Open.Definition(
                          new Layout("x", List.of("b"), 1, true), FakeStreams.PLAN)))
              .bytes();
      default ->
          new Commit(
                  GROUP,
                  "x",
                  List.of(),
                  List.of(new Commit.Output(TOPIC, false, 0, "", 0, new byte[0])),
                  List.of())
              .bytes();
    };
  }
}
