package io.escrowmq.protocol.remoting.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.protocol.remoting.Golden;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Send;
import io.escrowmq.protocol.remoting.wire.FrameLimits;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every request of the client core, parsed; and every required field, missing. */
final class RequestParserTest {
  private static final RequestParser PARSER = new RequestParser(FrameLimits.DEFAULT);
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private static RemotingCommand command(int code, Map<String, String> fields) {
    return RemotingCommand.request(code, 1, false, fields, HeaderEncoding.JSON);
  }

  private static RemotingRequest parse(int code, Map<String, String> fields) {
    return PARSER.parse(command(code, fields), NOTHING);
  }

  private static RemotingRequest parse(int code, byte[] body) {
    return PARSER.parse(command(code, Map.of()), ByteBuffer.wrap(body));
  }

  private static Map<String, String> with(Map<String, String> base, String... more) {
    Map<String, String> all = new LinkedHashMap<>(base);
    for (int i = 0; i < more.length; i += 2) {
      all.put(more[i], more[i + 1]);
    }
    return all;
  }

  private static Map<String, String> with(String... all) {
    return with(Map.of(), all);
  }

  /** Code and exactly the required fields of each request that is made of fields. */
  static List<Map.Entry<Integer, Map<String, String>>> required() {
    Map<String, String> send =
        with("producerGroup", "pg", "topic", "T", "queueId", "1", "sysFlag", "0");
    send.put("bornTimestamp", "5");
    Map<String, String> shortSend = with("a", "pg", "b", "T", "e", "1", "f", "0", "g", "5");
    return List.of(
        Map.entry(10, send),
        Map.entry(324, send),
        Map.entry(310, shortSend),
        Map.entry(320, shortSend),
        Map.entry(325, shortSend),
        Map.entry(35, with("clientID", "c")),
        Map.entry(38, with("consumerGroup", "cg")),
        Map.entry(105, with("topic", "T")),
        Map.entry(
            17, with("topic", "T", "readQueueNums", "4", "writeQueueNums", "4", "perm", "6")));
  }

  @ParameterizedTest
  @MethodSource("required")
  void requiredFields(Map.Entry<Integer, Map<String, String>> request) {
    assertThat(parse(request.getKey(), request.getValue()))
        .isNotInstanceOf(RemotingRequest.Admin.class);
    for (String name : request.getValue().keySet()) {
      Map<String, String> fields = new HashMap<>(request.getValue());
      fields.remove(name);
      assertThatThrownBy(() -> parse(request.getKey(), fields))
          .isInstanceOf(ProtocolException.class)
          .hasMessageContaining("request " + request.getKey())
          .hasMessageContaining("'" + name + "'")
          .hasMessageContaining("is missing");
    }
  }

  @ParameterizedTest
  @MethodSource("required")
  void numbersAreChecked(Map.Entry<Integer, Map<String, String>> request) {
    for (String name : request.getValue().keySet()) {
      if (Character.isDigit(request.getValue().get(name).charAt(0))) {
        Map<String, String> fields = new HashMap<>(request.getValue());
        fields.put(name, "many");
        assertThatThrownBy(() -> parse(request.getKey(), fields))
            .hasMessageContaining("'" + name + "' is not an integer");
      }
    }
  }

  @Test
  void sendInBothSpellings() {
    Map<String, String> longNames =
        with("producerGroup", "pg", "topic", "T", "defaultTopic", "TBW102", "queueId", "-1");
    longNames.putAll(
        with("defaultTopicQueueNums", "4", "sysFlag", "4", "bornTimestamp", "5", "flag", "6"));
    longNames.putAll(
        with("properties", "A\u0001b", "reconsumeTimes", "2", "maxReconsumeTimes", "16"));
    Map<String, String> shortNames =
        with("a", "pg", "b", "T", "c", "TBW102", "d", "4", "e", "-1", "f", "4", "g", "5");
    shortNames.putAll(with("h", "6", "i", "A\u0001b", "j", "2", "l", "16"));
    Send expected =
        new Send(
            Send.Kind.SINGLE,
            "pg",
            "T",
            "TBW102",
            4,
            -1,
            4,
            5,
            6,
            "A\u0001b",
            2,
            16,
            Send.Attempt.UNSPECIFIED,
            0,
            false,
            NOTHING);
    assertThat(parse(10, longNames)).isEqualTo(expected);
    assertThat(parse(310, shortNames)).isEqualTo(expected);
    assertThat(((Send) parse(320, shortNames)).kind()).isEqualTo(Send.Kind.BATCH);
    assertThat(((Send) parse(310, with(shortNames, "m", "true"))).kind())
        .isEqualTo(Send.Kind.BATCH);
    assertThat(((Send) parse(324, longNames)).kind()).isEqualTo(Send.Kind.REPLY);
    assertThat(((Send) parse(325, shortNames)).kind()).isEqualTo(Send.Kind.REPLY);
  }

  @Test
  void numericKeysAreBareOnlyForOldClients() {
    RemotingRequest.Route modern = (RemotingRequest.Route) parse(105, Map.of("topic", "T"));
    assertThat(modern.quotedKeys()).isTrue();
    RemotingCommand old =
        new RemotingCommand(
            105,
            io.escrowmq.protocol.remoting.wire.ClientLanguage.JAVA,
            400,
            1,
            0,
            null,
            Map.of("topic", "T"),
            HeaderEncoding.JSON);
    assertThat(PARSER.parse(old, NOTHING)).isEqualTo(new RemotingRequest.Route("T", false));
  }

  @Test
  void topicAttributes() {
    Map<String, String> fields =
        with("topic", "T", "readQueueNums", "4", "writeQueueNums", "8", "perm", "6");
    RemotingRequest.CreateTopic create =
        (RemotingRequest.CreateTopic)
            parse(17, with(fields, "attributes", "+message.type=FIFO, -old", "order", "true"));
    assertThat(create.attributes())
        .containsExactly(Map.entry("+message.type", "FIFO"), Map.entry("-old", ""));
    assertThat(create.ordered()).isTrue();
    for (String bad : List.of("message.type=FIFO", "+a=1,+a=2", "=")) {
      assertThatThrownBy(() -> parse(17, with(fields, "attributes", bad)))
          .hasMessageContaining("attributes");
    }
  }

  @Test
  void officialHeartbeat() {
    Heartbeat.Consumer consumer =
        new Heartbeat.Consumer(
            "cg",
            Heartbeat.ConsumeType.PASSIVELY,
            Heartbeat.MessageModel.BROADCASTING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(new Subscription("Orders", "TAG", "a || b", 99)));
    assertThat(parse(34, Golden.bytes("heartbeat")))
        .isEqualTo(
            new RemotingRequest.HeartBeat(
                new Heartbeat("10.0.0.9@77#1", Set.of("pg"), List.of(consumer)), false));
  }

  @Test
  void officialLockBody() {
    RemotingRequest.LockQueues lock = (RemotingRequest.LockQueues) parse(41, Golden.bytes("lock"));
    assertThat(lock.locks())
        .isEqualTo(
            new RemotingRequest.QueueLocks(
                "cg", "10.0.0.9@77#1", List.of(new QueueRef("Orders", "broker-a", 3))));
    assertThat(parse(42, Golden.bytes("lock")))
        .isEqualTo(new RemotingRequest.UnlockQueues(lock.locks()));
  }

  @Test
  void officialSubscriptionCheck() {
    RemotingRequest.CheckSubscription check =
        (RemotingRequest.CheckSubscription) parse(46, Golden.bytes("check"));
    assertThat(check.group()).isEqualTo("cg");
    assertThat(check.subscription().expression()).isEqualTo("a || b");
    assertThat(check.subscription().expressionType()).isEqualTo("TAG");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "[]",
        "{}",
        "{\"clientID\":{}}",
        "{\"clientID\":\"c\",\"consumerDataSet\":7}",
        "{\"clientID\":\"c\",\"consumerDataSet\":[{}]}",
        "{\"clientID\":\"c\"",
        "nonsense"
      })
  void malformedHeartbeat(String body) {
    assertThatThrownBy(() -> parse(34, body.getBytes(StandardCharsets.UTF_8)))
        .isInstanceOfSatisfying(
            ProtocolException.class,
            e -> assertThat(e.fault()).isEqualTo(ProtocolException.Fault.BAD_BODY))
        .hasMessageContaining("heartbeat");
  }

  @Test
  void oversizedJsonBody() {
    byte[] body = new byte[FrameLimits.DEFAULT.maxJsonBodyBytes() + 1];
    assertThatThrownBy(() -> parse(34, body)).hasMessageContaining("more than the");
  }

  @Test
  void whatNoClientAsksIsForTools() {
    assertThat(parse(4711, Map.of())).isInstanceOf(RemotingRequest.Admin.class);
  }
}
