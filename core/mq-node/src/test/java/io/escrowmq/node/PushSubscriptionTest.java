package io.escrowmq.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PushSubscription;
import io.escrowmq.spi.protocol.messages.PushSubscription.Wish;
import io.escrowmq.spi.protocol.messages.PushedMessage;
import io.escrowmq.spi.storage.StorageContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PushSubscriptionTest {

  private static final InetSocketAddress HERE =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 4321);

  @TempDir private Path directory;
  private EscrowNode node;

  @BeforeEach
  void start() {
    NodeSettings settings = NodeSettings.defaults(directory).withStorageType(TestEngine.ID);
    node =
        new NodeBootstrap(settings, StorageContext.system())
            .start(List.of(new TestEngine(storage -> storage)), List.of());
  }

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void aMessageArrivesAsItWasSentAndOnlyWhereThereIsRoom() throws Exception {
    Consumer consumer = new Consumer(node.broker(), "readers");
    consumer.subscription.request(1);
    PlainMessage sent =
        PlainMessage.of("orders", "first".getBytes(UTF_8))
            .withTag("new")
            .withKeys(List.of("k1", "k2"))
            .withOrderingKey("customer-7")
            .withProperties(Map.of("colour", "red"));
    send(sent);
    send(PlainMessage.of("orders", "second".getBytes(UTF_8)));
    PushedMessage first = consumer.next();
    assertThat(first.message()).isEqualTo(sent);
    assertThat(first.attempt()).isEqualTo(1);
    assertThat(first.extend(Duration.ofMinutes(5)).toCompletableFuture().join())
        .isEqualTo(Delivery.Outcome.DONE);
    assertThat(first.ack().toCompletableFuture().join()).isEqualTo(Delivery.Outcome.DONE);
    assertThat(consumer.got).isEmpty();
    consumer.subscription.request(1);
    assertThat(UTF_8.decode(consumer.next().message().body()).toString()).isEqualTo("second");
  }

  @Test
  void whatIsGivenBackComesAgainAndWhatIsGivenUpDoesNot() throws Exception {
    Consumer consumer = new Consumer(node.broker(), "readers");
    consumer.subscription.request(10);
    send(PlainMessage.of("orders", "again".getBytes(UTF_8)));
    PushedMessage first = consumer.next();
    first.retry(Duration.ZERO).toCompletableFuture().join();
    PushedMessage second = consumer.next();
    assertThat(second.attempt()).isEqualTo(2);
    assertThat(first.ack().toCompletableFuture().join()).isEqualTo(Delivery.Outcome.STALE);
    assertThat(second.dead().toCompletableFuture().join()).isEqualTo(Delivery.Outcome.DONE);
    assertThat(node.broker().topics().route("%DLQ%readers")).isPresent();
  }

  @Test
  void whatComesAfterACloseIsForOthersAtOnce() throws Exception {
    send(PlainMessage.of("orders", "warm-up".getBytes(UTF_8)));
    Consumer gone = new Consumer(node.broker(), "readers");
    gone.subscription.request(1);
    gone.next().ack().toCompletableFuture().join();
    gone.subscription.request(1);
    gone.subscription.close();
    send(PlainMessage.of("orders", "left".getBytes(UTF_8)));
    Consumer other = new Consumer(node.broker(), "readers");
    other.subscription.request(1);
    assertThat(UTF_8.decode(other.next().message().body()).toString()).isEqualTo("left");
    assertThat(gone.got).isEmpty();
  }

  @Test
  void aWishThatCannotBeMetEndsTheSubscription() throws Exception {
    Consumer consumer = new Consumer(node.broker(), "not a name");
    consumer.subscription.request(1);
    BrokerException reason = consumer.failures.poll(60, TimeUnit.SECONDS);
    assertThat(reason).isNotNull();
    assertThat(reason.code().kind()).isEqualTo(ErrorCode.Kind.USER);
  }

  private void send(PlainMessage message) {
    node.broker()
        .sending()
        .send(message.request("senders", "s1", HERE, 1))
        .toCompletableFuture()
        .join();
  }

  /** Keeps what it gets. */
  private static final class Consumer implements PushSubscription.Listener, ClientConnection {
    final BlockingQueue<PushedMessage> got = new LinkedBlockingQueue<>();
    final BlockingQueue<BrokerException> failures = new LinkedBlockingQueue<>();
    final PushSubscription subscription;

    Consumer(BrokerServices services, String group) {
      subscription =
          new PushSubscription(
              services.consuming().popping(),
              this,
              Wish.of(group, "orders"),
              this,
              task -> Thread.ofVirtual().start(task));
    }

    PushedMessage next() throws InterruptedException {
      PushedMessage message = got.poll(60, TimeUnit.SECONDS);
      assertThat(message).isNotNull();
      return message;
    }

    @Override
    public void deliver(PushedMessage message) {
      got.add(message);
    }

    @Override
    public void failed(BrokerException reason) {
      failures.add(reason);
    }

    @Override
    public String id() {
      return "consumer";
    }

    @Override
    public InetSocketAddress remoteAddress() {
      return HERE;
    }

    @Override
    public String clientDescription() {
      return "test";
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
