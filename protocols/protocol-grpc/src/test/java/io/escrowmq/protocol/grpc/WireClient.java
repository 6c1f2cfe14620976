package io.escrowmq.protocol.grpc;

import com.google.protobuf.ByteString;
import io.escrowmq.protocol.grpc.v2.AckMessageEntry;
import io.escrowmq.protocol.grpc.v2.AckMessageRequest;
import io.escrowmq.protocol.grpc.v2.AckMessageResponse;
import io.escrowmq.protocol.grpc.v2.Address;
import io.escrowmq.protocol.grpc.v2.AddressScheme;
import io.escrowmq.protocol.grpc.v2.ClientType;
import io.escrowmq.protocol.grpc.v2.Encoding;
import io.escrowmq.protocol.grpc.v2.Endpoints;
import io.escrowmq.protocol.grpc.v2.FilterExpression;
import io.escrowmq.protocol.grpc.v2.Message;
import io.escrowmq.protocol.grpc.v2.MessageQueue;
import io.escrowmq.protocol.grpc.v2.MessageType;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc.MessagingServiceBlockingStub;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageRequest;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageResponse;
import io.escrowmq.protocol.grpc.v2.Resource;
import io.escrowmq.protocol.grpc.v2.SendMessageRequest;
import io.escrowmq.protocol.grpc.v2.SendMessageResponse;
import io.escrowmq.protocol.grpc.v2.Settings;
import io.escrowmq.protocol.grpc.v2.SystemProperties;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** A test client that makes single gRPC calls. */
final class WireClient implements AutoCloseable {

  /** The timeout for events that should happen immediately. */
  static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  final ManagedChannel channel;
  final Metadata headers = new Metadata();
  private final String id;
  private final AtomicInteger messages = new AtomicInteger();
  private final int port;

  WireClient(int port, String id, Map<String, String> more) {
    this.port = port;
    this.id = id;
    this.channel = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    headers.put(GrpcAuthenticator.headerKey("x-mq-client-id"), id);
    more.forEach((name, value) -> headers.put(GrpcAuthenticator.headerKey(name), value));
  }

  MessagingServiceBlockingStub calls() {
    return MessagingServiceGrpc.newBlockingStub(channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .withDeadlineAfter(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  static Resource named(String name) {
    return Resource.newBuilder().setName(name).build();
  }

  Endpoints endpoints() {
    return Endpoints.newBuilder()
        .setScheme(AddressScheme.IPv4)
        .addAddresses(Address.newBuilder().setHost("127.0.0.1").setPort(port))
        .build();
  }

  Message.Builder message(String topic, String body) {
    return Message.newBuilder()
        .setTopic(named(topic))
        .setBody(ByteString.copyFromUtf8(body))
        .setSystemProperties(
            SystemProperties.newBuilder()
                .setMessageType(MessageType.NORMAL)
                .setMessageId(id + "-" + messages.incrementAndGet()));
  }

  SendMessageResponse send(Message.Builder... some) {
    SendMessageRequest.Builder request = SendMessageRequest.newBuilder();
    List.of(some).forEach(request::addMessages);
    return calls().sendMessage(request.build());
  }

  ReceiveMessageRequest.Builder receiving(String group, String topic) {
    return ReceiveMessageRequest.newBuilder()
        .setGroup(named(group))
        .setMessageQueue(MessageQueue.newBuilder().setTopic(named(topic)).setId(-1))
        .setFilterExpression(FilterExpression.getDefaultInstance())
        .setBatchSize(16)
        .setInvisibleDuration(ProtobufTimes.duration(300_000))
        .setLongPollingTimeout(ProtobufTimes.duration(40_000));
  }

  /** Receives messages, and ignores the other parts of the response. */
  List<Message> receive(ReceiveMessageRequest.Builder request) {
    List<Message> got = new ArrayList<>();
    calls()
        .receiveMessage(request.build())
        .forEachRemaining(piece -> {
          if (piece.hasMessage()) {
            got.add(piece.getMessage());
          }
        });
    return got;
  }

  ReceiveMessageResponse first(ReceiveMessageRequest.Builder request) {
    return calls().receiveMessage(request.build()).next();
  }

  AckMessageResponse acknowledge(String group, Message... some) {
    AckMessageRequest.Builder request =
        AckMessageRequest.newBuilder().setGroup(named(group)).setTopic(some[0].getTopic());
    for (Message message : some) {
      request.addEntries(
          AckMessageEntry.newBuilder()
              .setMessageId(message.getSystemProperties().getMessageId())
              .setReceiptHandle(message.getSystemProperties().getReceiptHandle()));
    }
    return calls().ackMessage(request.build());
  }

  static List<String> bodies(List<Message> messages) {
    return messages.stream().map(message -> message.getBody().toStringUtf8()).toList();
  }

  /** Returns a message whose body is compressed with gzip, as gRPC clients compress it. */
  Message.Builder packed(String topic, byte[] body) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream zip = new GZIPOutputStream(out)) {
      zip.write(body);
    }
    Message.Builder message = message(topic, "").setBody(ByteString.copyFrom(out.toByteArray()));
    message.getSystemPropertiesBuilder().setBodyEncoding(Encoding.GZIP);
    return message;
  }

  /** Opens a telemetry stream, and sends the settings. */
  Stream telemetry(Settings settings) {
    return telemetry("identity", settings);
  }

  /** Opens a telemetry stream whose requests use the given compression. */
  Stream telemetry(String compression, Settings settings) {
    Stream stream = new Stream();
    stream.out =
        MessagingServiceGrpc.newStub(channel)
            .withCompression(compression)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .telemetry(stream);
    stream.say(settings);
    return stream;
  }

  static Settings producing(String... topics) {
    Settings.Builder settings = Settings.newBuilder().setClientType(ClientType.PRODUCER);
    for (String topic : topics) {
      settings.getPublishingBuilder().addTopics(named(topic));
    }
    settings.getPublishingBuilder();
    return settings.build();
  }

  static Settings consuming(ClientType type, String group, String topic) {
    Settings.Builder settings = Settings.newBuilder().setClientType(type);
    settings
        .getSubscriptionBuilder()
        .setGroup(named(group))
        .addSubscriptionsBuilder()
        .setTopic(named(topic));
    return settings.build();
  }

  /** A telemetry stream, which records the server's commands in order. */
  static final class Stream implements StreamObserver<TelemetryCommand> {
    private final BlockingQueue<TelemetryCommand> commands = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> ends = new LinkedBlockingQueue<>();
    private @Nullable StreamObserver<TelemetryCommand> out;

    void say(Settings settings) {
      out.onNext(TelemetryCommand.newBuilder().setSettings(settings).build());
    }

    /** Half-closes the stream. */
    void finish() {
      out.onCompleted();
    }

    /** Cancels the stream, and keeps the connection open. */
    void lose() {
      ((ClientCallStreamObserver<TelemetryCommand>) out).cancel("lost", null);
    }

    TelemetryCommand next() throws InterruptedException {
      TelemetryCommand command = commands.poll(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (command == null) {
        throw new AssertionError("the server said nothing; the stream ended with " + ends);
      }
      return command;
    }

    /** How the stream ended. */
    String end() throws InterruptedException {
      return "" + ends.poll(AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void onNext(TelemetryCommand command) {
      commands.add(command);
    }

    @Override
    public void onError(Throwable failure) {
      ends.add("" + failure.getMessage());
    }

    @Override
    public void onCompleted() {
      ends.add("completed");
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
