package io.escrowmq.protocol.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TrafficMetrics;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;

/**
 * A request, compressed or not, is parsed as the protobuf library parses it. Malformed requests are
 * rejected.
 */
final class RawGrpcRequestTest {

  private static final int MAX_BYTES = 64 * 1024;
  private static final List<Message> KINDS = kinds();

  private final CallMemoryTracker memory = new CallMemoryTracker(node());

  private static GrpcListenerContext node() {
    Map<String, String> options = Map.of("max-frame-size", Integer.toString(MAX_BYTES));
    return new GrpcListenerContext(
        GrpcSettings.parse(new ProtocolSettings("127.0.0.1", "127.0.0.1", options)),
        new ProtocolContext(
            nobody(BrokerServices.class), nobody(Routes.class), TimeSource.system(), _ -> {}),
        new TrafficMetrics(),
        new PeerFaultLog(_ -> {}, _ -> {}),
        new FrameMemory().viewWithLimit(1),
        new FrameMemory().viewWithLimit(1),
        new Semaphore(1),
        new GrpcConnections(),
        Runnable::run);
  }

  private static <T> T nobody(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, _) -> {
              throw new AssertionError("a request asked for " + method);
            }));
  }

  private static List<Message> kinds() {
    List<Message> kinds = new ArrayList<>();
    for (MethodDescriptor<?, ?> call : MessagingServiceGrpc.getServiceDescriptor().getMethods()) {
      kinds.add(
          (Message)
              Objects.requireNonNull(
                  ((PrototypeMarshaller<?>) call.getRequestMarshaller()).getMessagePrototype()));
    }
    return kinds;
  }

  private static byte[] packed(byte[] plain) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream zip = new GZIPOutputStream(out)) {
      zip.write(plain);
    }
    return out.toByteArray();
  }

  @Test
  void anyRequestIsReadAsItWasMeant() throws IOException {
    long seed = Seeds.seed("RequestTest");
    Random random = new Random(seed);
    for (int i = 0; i < 100; i++) {
      Message kind = KINDS.get(i % KINDS.size());
      byte[] plain = filled(kind, random).toByteArray();
      // As the library reads it: of two properties with one name there is one.
      Message request = kind.getParserForType().parseFrom(plain);
      assertThat(RequestSizeEstimate.of(plain, kind.getDescriptorForType()))
          .isEqualTo(new RequestSizeEstimate(plain.length, values(request)));
      assertThat(new RawGrpcRequest<>(kind, plain, false).read(memory)).isEqualTo(request);
      assertThat(new RawGrpcRequest<>(kind, packed(plain), true).read(memory)).isEqualTo(request);
    }
  }

  @Test
  void aDamagedRequestIsRefusedOrReadAsTheLibraryDoes() throws IOException {
    Random random = new Random(Seeds.seed("RequestTest"));
    for (int i = 0; i < 500; i++) {
      Message kind = KINDS.get(i % KINDS.size());
      boolean packed = i % 5 == 0;
      byte[] plain = filled(kind, random).toByteArray();
      byte[] bytes = packed ? packed(plain) : plain;
      for (int damage = random.nextInt(3); damage >= 0 && bytes.length > 0; damage--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      read(kind, Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)), packed);
      read(kind, bytes, packed);
    }
  }

  private static Message filled(Message kind, Random random) {
    Message.Builder request = kind.newBuilderForType();
    for (FieldDescriptor field : kind.getDescriptorForType().getFields()) {
      int times = field.isRepeated() ? random.nextInt(3) : random.nextInt(2);
      for (int i = 0; i < times; i++) {
        Object value = value(request, field, random);
        if (field.isRepeated()) {
          request.addRepeatedField(field, value);
        } else {
          request.setField(field, value);
        }
      }
    }
    return request.build();
  }

  private static Object value(Message.Builder request, FieldDescriptor field, Random random) {
    return switch (field.getJavaType()) {
      case INT -> random.nextInt();
      case LONG -> random.nextLong();
      case FLOAT -> random.nextFloat();
      case DOUBLE -> random.nextDouble();
      case BOOLEAN -> random.nextBoolean();
      case STRING -> "text" + random.nextInt(100);
      case BYTE_STRING -> ByteString.copyFromUtf8("bytes" + random.nextInt(100));
      case ENUM -> {
        var known = field.getEnumType().getValues();
        yield known.get(random.nextInt(known.size()));
      }
      case MESSAGE -> filled(request.newBuilderForField(field).getDefaultInstanceForType(), random);
    };
  }

  /** Counts the values as they appear on the wire, where a packed list of numbers is one value. */
  private static int values(Message message) {
    int values = 0;
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      Collection<?> all =
          field.getValue() instanceof List<?> several ? several : List.of(field.getValue());
      values += field.getKey().isPacked() ? 1 : all.size();
      for (Object one : all) {
        values += one instanceof Message inner ? values(inner) : 0;
      }
    }
    return values;
  }

  @Test
  void aCallTakesItsPlaceUntilItIsOver() {
    GrpcListenerContext node = node();
    CallMemoryTracker first = begun(node);
    first.requireRoom();
    CallMemoryTracker second = begun(node);
    assertThatThrownBy(second::requireRoom)
        .isInstanceOfSatisfying(
            CallException.class, e -> assertThat(e.code()).isEqualTo(Code.TOO_MANY_REQUESTS));
    first.streamClosed(Status.OK);
    begun(node).requireRoom();
  }

  /**
   * Another thread ends a rejected call, so the request may be parsed before the call has ended.
   */
  @Test
  void aRequestThatWasRefusedOnItsWayIsNotRead() {
    memory.inboundWireSize(MAX_BYTES + 1);
    memory.inboundMessageRead(0, MAX_BYTES + 1, MAX_BYTES + 1);
    assertThatThrownBy(
            () -> new RawGrpcRequest<>(KINDS.getFirst(), new byte[0], false).read(memory))
        .isInstanceOfSatisfying(
            CallException.class, e -> assertThat(e.code()).isEqualTo(Code.PAYLOAD_TOO_LARGE));
  }

  private static CallMemoryTracker begun(GrpcListenerContext node) {
    CallMemoryTracker memory = new CallMemoryTracker(node);
    memory.serverCallStarted(
        new ServerStreamTracer.ServerCallInfo<Object, Object>() {
          @Override
          public MethodDescriptor<Object, Object> getMethodDescriptor() {
            throw new AssertionError("any call counts alike");
          }

          @Override
          public Attributes getAttributes() {
            return Attributes.newBuilder()
                .set(
                    Grpc.TRANSPORT_ATTR_REMOTE_ADDR,
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 1))
                .build();
          }

          @Override
          public String getAuthority() {
            return "";
          }
        });
    return memory;
  }

  @FuzzTest(maxDuration = "60s")
  void request(byte[] bytes) throws IOException {
    for (Message kind : KINDS) {
      read(kind, bytes, false);
      read(kind, packed(bytes), true);
      read(kind, bytes, true);
    }
  }

  private void read(Message kind, byte[] bytes, boolean packed) {
    Message read;
    try {
      read = new RawGrpcRequest<>(kind, bytes, packed).read(memory);
    } catch (CallException expected) {
      Assertions.assertTrue(
          expected.code() == Code.BAD_REQUEST || expected.code() == Code.PAYLOAD_TOO_LARGE);
      return;
    }
    if (!packed) {
      try {
        Assertions.assertEquals(kind.getParserForType().parseFrom(bytes), read);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError("read, but no request: " + Arrays.toString(bytes), e);
      }
    }
  }
}
