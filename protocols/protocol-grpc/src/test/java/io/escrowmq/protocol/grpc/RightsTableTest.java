package io.escrowmq.protocol.grpc;

import static io.escrowmq.protocol.grpc.WireClient.named;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.escrowmq.protocol.grpc.v2.AckMessageEntry;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.MessageQueue;
import io.escrowmq.protocol.grpc.v2.MessageType;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.Status;
import io.escrowmq.protocol.grpc.v2.TransactionResolution;
import io.escrowmq.spi.storage.testkit.PermissionTable;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Makes each call as each kind of user, and compares the results with the permission table of the
 * manual. Telemetry is omitted, because it needs the same permissions as a heartbeat.
 */
final class RightsTableTest {

  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "rights.md");
  private static final String TOPIC = "t";
  private static final String GROUP = "g";

  /** In the order of the table's columns, after the one without a signature. */
  private static final List<String> USERS = List.of("none", "sub", "pub", "owner", "admin");

  @Test
  void everyCallIsAnsweredAsTheTableSays() throws Exception {
    SecuredBroker secured = new SecuredBroker();
    PermissionTable table = new PermissionTable(PermissionTable.PROTOCOL_USERS);
    try (GrpcFixture fixture = secured.fixture()) {
      fixture.topic(TOPIC, 1);
      secured.user("none");
      secured.user("sub", "Topic:t", "Sub", "Group:g", "Sub");
      secured.user("pub", "Topic:t", "Pub", "Group:g", "Pub");
      secured.user("owner", "Topic:t", "All", "Group:g", "All");
      List<WireClient> clients = new ArrayList<>(List.of(fixture.client("stranger")));
      for (String user : USERS) {
        clients.add(secured.client(user, "secret-of-" + user));
      }
      for (MethodDescriptor<?, ?> call : MessagingServiceGrpc.getServiceDescriptor().getMethods()) {
        if (call.getType() != MethodType.BIDI_STREAMING) {
          for (WireClient client : clients) {
            Code code = answer(call, client, clients.getLast());
            table.add(
                call.getBareMethodName(), code != Code.UNAUTHORIZED && code != Code.FORBIDDEN);
          }
        }
      }
      clients.forEach(WireClient::close);
    }
    table.check(PAGE, "gRPC clients");
  }

  private static <Q, A> Code answer(
      MethodDescriptor<Q, A> call, WireClient client, WireClient admin) {
    var channel =
        ClientInterceptors.intercept(
            client.channel, MetadataUtils.newAttachHeadersInterceptor(client.headers));
    Q kind = ((PrototypeMarshaller<Q>) call.getRequestMarshaller()).getMessagePrototype();
    @SuppressWarnings("unchecked") // a message builds its own kind
    Q request = (Q) filled((Message) kind, admin);
    Message answer =
        (Message)
            ClientCalls.blockingServerStreamingCall(channel, call, CallOptions.DEFAULT, request)
                .next();
    return ((Status) answer.getField(answer.getDescriptorForType().findFieldByName("status")))
        .getCode();
  }

  /** Returns a request with every field for which a permission may be checked. */
  private static Message filled(Message kind, WireClient admin) {
    Message.Builder request = kind.newBuilderForType();
    for (FieldDescriptor field : kind.getDescriptorForType().getFields()) {
      Object value =
          switch (field.getName()) {
            case "topic" -> named(TOPIC);
            case "group" -> named(GROUP);
            case "message_queue" ->
                MessageQueue.newBuilder().setTopic(named(TOPIC)).setId(0).build();
            case "messages" -> List.of(admin.message(TOPIC, "x").build());
            case "entries" ->
                List.of(AckMessageEntry.newBuilder().setReceiptHandle("1-0-0-1-1").build());
            case "receipt_handle" -> "1-0-0-1-1";
            case "invisible_duration" -> ProtobufTimes.duration(1);
            case "batch_size" -> 1;
            case "resolution" -> TransactionResolution.COMMIT.getValueDescriptor();
            case "transaction_id" -> half(admin);
            default -> null;
          };
      if (value != null) {
        request.setField(field, value);
      }
    }
    return request.build();
  }

  /** A transaction that is still open. */
  private static String half(WireClient admin) {
    var message = admin.message(TOPIC, "x");
    message.getSystemPropertiesBuilder().setMessageType(MessageType.TRANSACTION);
    return admin.send(message).getEntries(0).getTransactionId();
  }
}
