package io.escrowmq.clienttests.protocols;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Transaction;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The light client, which speaks the remoting protocol. */
record LightProtocol() implements ProtocolUnderTest {

  /**
   * Short enough for a send to fail after a kill, as the kit expects. Otherwise the client would
   * wait for the restart.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Override
  public String id() {
    return "light";
  }

  @Override
  public String role() {
    return RemotingProtocol.ID;
  }

  static EscrowClient.Builder at(ServerUnderTest server, Login login) {
    return EscrowClient.at(RemotingAdmin.text(server.address("nameServer")))
        .user(login.user(), login.secret())
        .timeout(TIMEOUT);
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) {
    return new LightSender(
        at(server, login)
            .transactions("senders-" + UUID.randomUUID(), _ -> Outcome.UNKNOWN)
            .start());
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox) {
    EscrowClient client = at(server, login).start();
    Listening all = Listening.to(wish.topic(), wish.consumerGroup());
    client.listen(wish.inOrder() ? all.ordered() : all, message -> inbox.accept(plain(message)));
    return client;
  }

  private static PlainMessage plain(Received message) {
    return new PlainMessage(
        message.topic(),
        ByteBuffer.wrap(message.body()),
        message.tag().orElse(""),
        message.keys(),
        message.orderingKey().orElse(""),
        0,
        message.properties());
  }

  private static Outgoing outgoing(PlainMessage plain) {
    byte[] body = new byte[plain.body().remaining()];
    plain.body().duplicate().get(body);
    Outgoing message = Outgoing.to(plain.topic(), body);
    message = plain.tag().isEmpty() ? message : message.tag(plain.tag());
    message = plain.orderingKey().isEmpty() ? message : message.orderedBy(plain.orderingKey());
    message =
        plain.deliverAtMs() == 0
            ? message
            : message.deliverAt(Instant.ofEpochMilli(plain.deliverAtMs()));
    for (String key : plain.keys()) {
      message = message.key(key);
    }
    for (Map.Entry<String, String> property : plain.properties().entrySet()) {
      message = message.property(property.getKey(), property.getValue());
    }
    return message;
  }

  private record LightSender(EscrowClient client) implements Sender {

    @Override
    public void send(PlainMessage message) {
      client.send(outgoing(message));
    }

    @Override
    public void sendBatch(List<PlainMessage> messages) {
      client
          .sendEach(messages.stream().map(LightProtocol::outgoing).toList())
          .forEach(CompletableFuture::join);
    }

    @Override
    public HeldMessage hold(PlainMessage message) {
      Transaction transaction = client.begin(UUID.randomUUID().toString());
      transaction.send(outgoing(message));
      return new HeldMessage() {
        @Override
        public void commit() {
          transaction.commit();
        }

        @Override
        public void rollback() {
          transaction.rollback();
        }
      };
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
