package io.escrowmq.protocol.grpc;

import static io.escrowmq.protocol.grpc.WireClient.bodies;
import static io.escrowmq.protocol.grpc.WireClient.named;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.escrowmq.protocol.grpc.v2.ChangeInvisibleDurationRequest;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Digest;
import io.escrowmq.protocol.grpc.v2.DigestType;
import io.escrowmq.protocol.grpc.v2.Encoding;
import io.escrowmq.protocol.grpc.v2.GetOffsetRequest;
import io.escrowmq.protocol.grpc.v2.Message;
import io.escrowmq.protocol.grpc.v2.MessageQueue;
import io.escrowmq.protocol.grpc.v2.MessageType;
import io.escrowmq.protocol.grpc.v2.PullMessageRequest;
import io.escrowmq.protocol.grpc.v2.PullMessageResponse;
import io.escrowmq.protocol.grpc.v2.QueryOffsetPolicy;
import io.escrowmq.protocol.grpc.v2.QueryOffsetRequest;
import io.escrowmq.protocol.grpc.v2.QueryRouteRequest;
import io.escrowmq.protocol.grpc.v2.QueryRouteResponse;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageResponse;
import io.escrowmq.protocol.grpc.v2.SendMessageResponse;
import io.escrowmq.protocol.grpc.v2.SyncLiteSubscriptionRequest;
import io.escrowmq.protocol.grpc.v2.SystemProperties;
import io.escrowmq.protocol.grpc.v2.UpdateOffsetRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls of producers and consumers, one by one, against a real broker. */
final class CallsTest {

  private final GrpcFixture fixture = GrpcFixture.withDefaults().topic("t", 2);
  private final WireClient client = fixture.client("c");

  @AfterEach
  void stop() {
    client.close();
    fixture.close();
  }

  @Test
  void aRouteNamesEachQueueWhereTheClientReachedTheServer() {
    QueryRouteResponse route =
        client
            .calls()
            .queryRoute(
                QueryRouteRequest.newBuilder()
                    .setTopic(named("t"))
                    .setEndpoints(client.endpoints())
                    .build());
    assertThat(route.getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(route.getMessageQueuesList()).extracting(MessageQueue::getId).containsExactly(0, 1);
    MessageQueue queue = route.getMessageQueues(0);
    assertThat(queue.getBroker().getEndpoints()).isEqualTo(client.endpoints());
    assertThat(queue.getAcceptMessageTypesList())
        .contains(MessageType.NORMAL, MessageType.TRANSACTION);
  }

  @ParameterizedTest
  @CsvSource({
    "JAVA, 5.0.7, false",
    "JAVA, 5.1.0, false",
    "JAVA, 5.2.0, true",
    "JAVA, 5.2.1-SNAPSHOT, true",
    "JAVA, 5.10.0, true",
    "JAVA, 6.0.0, true",
    "DOTNET, 5.1.0, false",
    "DOTNET, 5.2.0-rc1, false",
    "DOTNET, unknown, false",
    "DOTNET, 5.2.1+37cbdf60, true",
    "HTTP, 1.0.8, true",
    "GO, 5.1.4, true",
    "PYTHON, 5.1.1, true"
  })
  void aRouteListsOnlyTheMessageTypesThatTheClientCanParse(
      String language, String version, boolean priority) {
    client.headers.put(GrpcAuthenticator.LANGUAGE, language);
    client.headers.put(GrpcAuthenticator.VERSION, version);
    List<MessageType> expected =
        List.of(
            MessageType.NORMAL,
            MessageType.FIFO,
            MessageType.DELAY,
            MessageType.TRANSACTION,
            MessageType.PRIORITY);

    QueryRouteResponse route =
        client.calls().queryRoute(QueryRouteRequest.newBuilder().setTopic(named("t")).build());

    assertThat(route.getMessageQueuesList())
        .hasSize(2)
        .extracting(MessageQueue::getAcceptMessageTypesList)
        .containsOnly(priority ? expected : expected.subList(0, 4));
  }

  @Test
  void aMessageArrivesAsItWasSentAndOnce() {
    Message.Builder message = client.message("t", "hello").putUserProperties("colour", "blue");
    message.getSystemPropertiesBuilder().setTag("a").addKeys("k1").addKeys("k2");
    SendMessageResponse sent = client.send(message);
    assertThat(sent.getStatus().getCode()).isEqualTo(Code.OK);

    List<Message> got = client.receive(client.receiving("g", "t"));
    assertThat(bodies(got)).containsExactly("hello");
    Message first = got.getFirst();
    SystemProperties system = first.getSystemProperties();
    assertThat(first.getUserPropertiesMap()).containsExactly(Map.entry("colour", "blue"));
    assertThat(system.getTag()).isEqualTo("a");
    assertThat(system.getKeysList()).containsExactly("k1", "k2");
    assertThat(system.getMessageId()).isEqualTo(sent.getEntries(0).getMessageId());
    assertThat(system.getDeliveryAttempt()).isEqualTo(1);
    assertThat(system.getBodyDigest())
        .as("the only one that all official clients compute alike")
        .isEqualTo(
            Digest.newBuilder()
                .setType(DigestType.MD5)
                .setChecksum("5D41402ABC4B2A76B9719D911017C592")
                .build());

    assertThat(client.acknowledge("g", first).getStatus().getCode()).isEqualTo(Code.OK);
    ReceiveMessageResponse nothing =
        client.first(client.receiving("g", "t").setLongPollingTimeout(ProtobufTimes.duration(1)));
    assertThat(nothing.getStatus().getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
  }

  @Test
  void theTraceContextArrivesAsFieldAndAsPropertyWhicheverWasSent() {
    String parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    Message.Builder asField = client.message("t", "field");
    asField.getSystemPropertiesBuilder().setTraceContext(parent);

    for (Message.Builder sent :
        List.of(
            asField, client.message("t", "property").putUserProperties("traceparent", parent))) {
      client.send(sent);
      Message got = client.receive(client.receiving("g", "t")).getFirst();
      assertThat(got.getSystemProperties().getTraceContext()).isEqualTo(parent);
      assertThat(got.getUserPropertiesMap()).isEqualTo(Map.of("traceparent", parent));
    }
  }

  @Test
  void anInvalidTraceContextStaysWhereItWasSent() {
    Message.Builder asField = client.message("t", "field");
    asField.getSystemPropertiesBuilder().setTraceContext("of another tracer");
    client.send(asField);
    Message got = client.receive(client.receiving("g", "t")).getFirst();
    assertThat(got.getSystemProperties().getTraceContext()).isEqualTo("of another tracer");
    assertThat(got.getUserPropertiesMap()).isEmpty();

    client.send(client.message("t", "property").putUserProperties("traceparent", "00-1"));
    got = client.receive(client.receiving("g", "t")).getFirst();
    assertThat(got.getSystemProperties().hasTraceContext()).isFalse();
    assertThat(got.getUserPropertiesMap()).isEqualTo(Map.of("traceparent", "00-1"));
  }

  @Test
  void aReceiptOfAnOlderDeliveryChangesNothing() {
    client.send(client.message("t", "x"));
    Message first =
        client
            .receive(client.receiving("g", "t").setInvisibleDuration(ProtobufTimes.duration(50)))
            .getFirst();
    Message second = client.receive(client.receiving("g", "t")).getFirst();
    assertThat(second.getSystemProperties().getDeliveryAttempt()).isEqualTo(2);

    assertThat(client.acknowledge("g", first).getStatus().getCode())
        .isEqualTo(Code.INVALID_RECEIPT_HANDLE);
    assertThat(client.acknowledge("g", first, second).getStatus().getCode())
        .isEqualTo(Code.MULTIPLE_RESULTS);
  }

  @Test
  void aNewTimeComesWithANewReceipt() {
    client.send(client.message("t", "x"));
    Message message = client.receive(client.receiving("g", "t")).getFirst();
    var changed =
        client
            .calls()
            .changeInvisibleDuration(
                ChangeInvisibleDurationRequest.newBuilder()
                    .setGroup(named("g"))
                    .setTopic(named("t"))
                    .setReceiptHandle(message.getSystemProperties().getReceiptHandle())
                    .setInvisibleDuration(ProtobufTimes.duration(1))
                    .build());
    assertThat(changed.getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(changed.getReceiptHandle())
        .isNotEqualTo(message.getSystemProperties().getReceiptHandle());
    assertThat(bodies(client.receive(client.receiving("g", "t")))).containsExactly("x");
    assertThat(client.acknowledge("g", message).getStatus().getCode())
        .isEqualTo(Code.INVALID_RECEIPT_HANDLE);
  }

  @Test
  void theFirstSendCreatesItsTopicWhereThatIsAllowed() {
    assertThat(client.send(client.message("new", "x")).getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(bodies(client.receive(client.receiving("g", "new")))).containsExactly("x");
  }

  @Test
  void messagesOfOneCallAreStoredTogether() {
    SendMessageResponse sent = client.send(client.message("t", "a"), client.message("t", "b"));
    assertThat(sent.getEntriesList())
        .extracting(it -> it.getMessageId() + " " + it.getOffset())
        .containsExactly("c-1 0", "c-2 1");
    assertThat(bodies(client.receive(client.receiving("g", "t")))).containsExactly("a", "b");
  }

  @Test
  void aQueueIsReadFromAnOffset() {
    client.send(client.message("t", "a"), client.message("t", "b"));
    MessageQueue queue = queueOf("a");
    PullMessageRequest.Builder pull =
        PullMessageRequest.newBuilder()
            .setGroup(named("g"))
            .setMessageQueue(queue)
            .setOffset(1)
            .setBatchSize(10);
    List<PullMessageResponse> pieces = new ArrayList<>();
    client.calls().pullMessage(pull.build()).forEachRemaining(pieces::add);
    assertThat(pieces).hasSize(3);
    assertThat(pieces.get(0).getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(pieces.get(1).getMessage().getBody().toStringUtf8()).isEqualTo("b");
    assertThat(pieces.get(2).getNextOffset()).isEqualTo(2);

    assertThat(client.calls().pullMessage(pull.setOffset(2).build()).next().getStatus().getCode())
        .isEqualTo(Code.MESSAGE_NOT_FOUND);
    assertThat(client.calls().pullMessage(pull.setOffset(9).build()).next().getStatus().getCode())
        .isEqualTo(Code.ILLEGAL_OFFSET);
  }

  /** The queue that has a message. */
  private MessageQueue queueOf(String body) {
    Message message = client.receive(client.receiving("finder", "t")).getFirst();
    assertThat(message.getBody().toStringUtf8()).isEqualTo(body);
    return MessageQueue.newBuilder()
        .setTopic(named("t"))
        .setId(message.getSystemProperties().getQueueId())
        .build();
  }

  @Test
  void aGroupKeepsItsOffset() {
    client.send(client.message("t", "a"));
    MessageQueue queue = queueOf("a");
    GetOffsetRequest get =
        GetOffsetRequest.newBuilder().setGroup(named("g")).setMessageQueue(queue).build();
    assertThat(client.calls().getOffset(get).getStatus().getCode())
        .isEqualTo(Code.OFFSET_NOT_FOUND);
    UpdateOffsetRequest update =
        UpdateOffsetRequest.newBuilder()
            .setGroup(named("g"))
            .setMessageQueue(queue)
            .setOffset(1)
            .build();
    assertThat(client.calls().updateOffset(update).getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(client.calls().getOffset(get).getOffset()).isOne();

    QueryOffsetRequest.Builder query = QueryOffsetRequest.newBuilder().setMessageQueue(queue);
    assertThat(
            client
                .calls()
                .queryOffset(query.setQueryOffsetPolicy(QueryOffsetPolicy.END).build())
                .getOffset())
        .isOne();
    assertThat(
            client
                .calls()
                .queryOffset(
                    query
                        .setQueryOffsetPolicy(QueryOffsetPolicy.TIMESTAMP)
                        .setTimestamp(ProtobufTimes.timestamp(0))
                        .build())
                .getOffset())
        .isZero();
  }

  @Test
  void aCompressedBodyIsStoredPlain() throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
      out.write("plain".getBytes(UTF_8));
    }
    Message.Builder message =
        client.message("t", "").setBody(ByteString.copyFrom(packed.toByteArray()));
    message.getSystemPropertiesBuilder().setBodyEncoding(Encoding.GZIP);
    assertThat(client.send(message).getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(bodies(client.receive(client.receiving("g", "t")))).containsExactly("plain");

    message.setBody(ByteString.copyFromUtf8("not packed at all"));
    assertThat(client.send(message).getStatus().getCode()).isEqualTo(Code.MESSAGE_CORRUPTED);
  }

  @Test
  void whatIsWrongWithAMessageIsSaid() {
    Message.Builder tagged = client.message("t", "x");
    tagged.getSystemPropertiesBuilder().setTag("a|b");
    assertThat(client.send(tagged).getStatus().getCode()).isEqualTo(Code.ILLEGAL_MESSAGE_TAG);
    Message.Builder reserved = client.message("t", "x").putUserProperties("TRAN_MSG", "true");
    assertThat(client.send(reserved).getStatus().getCode())
        .isEqualTo(Code.ILLEGAL_MESSAGE_PROPERTY_KEY);
    Message.Builder nameless = client.message("t", "x");
    nameless.getSystemPropertiesBuilder().clearMessageId();
    assertThat(client.send(nameless).getStatus().getCode()).isEqualTo(Code.ILLEGAL_MESSAGE_ID);
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("normal", 1, 1, 6, 0, false, Map.of("message.type", "NORMAL")));
    Message.Builder ordered = client.message("normal", "x");
    ordered.getSystemPropertiesBuilder().setMessageType(MessageType.FIFO).setMessageGroup("g");
    assertThat(client.send(ordered).getStatus().getCode())
        .isEqualTo(Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
  }

  @Test
  void whatTheServerDoesNotHaveIsSaid() {
    assertThat(
            client
                .calls()
                .syncLiteSubscription(SyncLiteSubscriptionRequest.getDefaultInstance())
                .getStatus()
                .getCode())
        .isEqualTo(Code.NOT_IMPLEMENTED);
  }

  @Test
  void aSuspendedDeliveryIsNoAttempt() {
    client.send(client.message("t", "a"));
    Message first = client.receive(client.receiving("g", "t")).getFirst();

    var response =
        client
            .calls()
            .changeInvisibleDuration(
                ChangeInvisibleDurationRequest.newBuilder()
                    .setGroup(named("g"))
                    .setTopic(named("t"))
                    .setReceiptHandle(first.getSystemProperties().getReceiptHandle())
                    .setSuspend(true)
                    .build());

    assertThat(response.getStatus().getCode()).isEqualTo(Code.OK);
    var waiting = client.receiving("g", "t").setLongPollingTimeout(ProtobufTimes.duration(20_000));
    assertThat(client.receive(waiting).getFirst().getSystemProperties().getDeliveryAttempt())
        .isOne();
  }

  @Test
  void liteTopicsAndUnknownValuesAreRefused() {
    Map<String, Consumer<SystemProperties.Builder>> changes =
        Map.of(
            "lite topics",
            it -> it.setLiteTopic("session"),
            "message type 99",
            it -> it.setMessageTypeValue(99),
            "unknown encoding",
            it -> it.setBodyEncodingValue(99),
            "message group",
            it -> it.setPriority(1).setMessageGroup("a"));
    changes.forEach((reason, change) -> {
      Message.Builder message = client.message("t", "a");
      change.accept(message.getSystemPropertiesBuilder());
      assertThat(client.send(message).getStatus().getMessage()).contains(reason);
    });
    var receive = client.receiving("g", "t");
    receive.getFilterExpressionBuilder().setTypeValue(99);
    assertThat(client.first(receive).getStatus().getCode())
        .isEqualTo(Code.ILLEGAL_FILTER_EXPRESSION);
  }
}
