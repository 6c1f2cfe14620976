package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PushSubscription;
import io.escrowmq.spi.protocol.messages.PushedMessage;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Calls the broker's services directly, without a wire protocol, and serves as the reference for
 * the content of a message. A message sent through any protocol must reach this class's receiver
 * unchanged, and vice versa.
 */
record InProcessProtocol(BrokerServices broker) implements ProtocolUnderTest {

  private static final InetSocketAddress LOCAL_ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

  @Override
  public String id() {
    return "broker";
  }

  @Override
  public Map<MessageKind, String> cannotSend() {
    return Map.of(MessageKind.BATCHED, "batching is a feature of wire protocols");
  }

  @Override
  public Sender sender(ServerUnderTest server, Login login) {
    return new InProcessSender(as(login));
  }

  @Override
  public AutoCloseable receiver(
      ServerUnderTest server, Login login, Wish wish, Consumer<PlainMessage> inbox) {
    PushSubscription subscription =
        new PushSubscription(
            as(login).consuming().popping(),
            new InProcessConnection(),
            new PushSubscription.Wish(
                wish.consumerGroup(),
                wish.topic(),
                Optional.empty(),
                wish.inOrder(),
                Duration.ofMinutes(1)),
            new InProcessListener(inbox),
            task -> Thread.ofVirtual().start(task));
    subscription.request(Integer.MAX_VALUE);
    return subscription;
  }

  private BrokerServices as(Login login) {
    Principal user =
        broker
            .authority()
            .principal(login.user())
            .filter(known -> known.knows(login.secret()))
            .orElseThrow(() ->
                new IllegalArgumentException("unknown user or wrong secret: " + login.user()));
    return broker.as(Caller.of(user, LOCAL_ADDRESS.getAddress(), _ -> {}));
  }

  private record InProcessSender(BrokerServices services) implements Sender {

    private static final String GROUP = "kit-senders";

    @Override
    public void send(PlainMessage message) {
      await(services.sending().send(message.request(GROUP, "", LOCAL_ADDRESS, now())));
    }

    @Override
    public HeldMessage hold(PlainMessage message) {
      SendReceipt held =
          await(services.sending().send(message.halfRequest(GROUP, "", LOCAL_ADDRESS, now())));
      TransactionHandle handle =
          new TransactionHandle(held.queueOffset(), held.positions().getFirst());
      return new HeldMessage() {
        @Override
        public void commit() {
          end(handle, held.uniqueKey(), Decision.COMMIT);
        }

        @Override
        public void rollback() {
          end(handle, held.uniqueKey(), Decision.ROLLBACK);
        }
      };
    }

    private void end(TransactionHandle handle, String id, Decision decision) {
      Ended ended =
          await(
              services
                  .sending()
                  .transactions()
                  .end(new EndRequest(handle, GROUP, "", id, decision, false, true)));
      if (!(ended instanceof Ended.Decided)) {
        throw new IllegalStateException("unexpected result of ending the transaction: " + ended);
      }
    }

    private static <T> T await(CompletionStage<T> stage) {
      try {
        return stage.toCompletableFuture().join();
      } catch (CompletionException e) {
        throw e.getCause() instanceof BrokerException refused ? refused : e;
      }
    }

    private static long now() {
      return TimeSource.system().nowMs();
    }

    @Override
    public void close() {}
  }

  private record InProcessListener(Consumer<PlainMessage> inbox)
      implements PushSubscription.Listener {

    @Override
    public void deliver(PushedMessage message) {
      inbox.accept(message.message());
      message.ack().toCompletableFuture().join();
    }

    /**
     * Rethrows the failure. This callback runs on a separate thread, so the JVM prints the uncaught
     * exception, which shows why delivery has stopped.
     */
    @Override
    public void failed(BrokerException reason) {
      throw reason;
    }
  }

  private record InProcessConnection() implements ClientConnection {

    @Override
    public String id() {
      return "kit";
    }

    @Override
    public InetSocketAddress remoteAddress() {
      return LOCAL_ADDRESS;
    }

    @Override
    public String clientDescription() {
      return "kit";
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public boolean push(ServerPush push) {
      return false;
    }
  }
}
