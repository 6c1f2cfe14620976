package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restarts three replicating servers one after another. No send may fail. */
final class RollingUpdateIT {

  private static final int MESSAGES_AT_HOME = 100;
  private static final long PAUSE_NANOS = 20_000_000;

  @TempDir Path directory;

  @Test
  @Tag("campaign") // Slow because clients refresh their routes only every 30 s.
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void noSendFailsWhileEachServerIsDrainedAndRestarted() throws Exception {
    try (ReplicatedServers servers = ReplicatedServers.start(directory)) {
      servers.awaitEachAtItsMember();
      assertThat(
              servers.server(0).request("POST", "/api/v1/topics", "{\"name\":\"t\",\"queues\":2}"))
          .contains("\"name\":\"t\"");
      DefaultMQProducer producer = new DefaultMQProducer("updates");
      producer.setNamesrvAddr(servers.nameServers());
      CallTimeouts.lengthen(producer);
      producer.start();
      Sender sender = new Sender(producer);
      CompletableFuture<Void> sending = CompletableFuture.runAsync(sender);
      try {
        for (int member = 0; member < ReplicatedServers.MEMBERS; member++) {
          long before = sender.sent.get();
          servers.drain(member);
          servers.server(member).stop();
          servers.server(member).restart();
          servers.awaitWell();
          assertThat(sender.sent).hasValueGreaterThan(before);
        }
        servers.awaitEachAtItsMember();
        long before = sender.sent.get();
        Awaitility.await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> sender.sent.get() > before + MESSAGES_AT_HOME);
      } finally {
        sender.over = true;
        sending.join();
        Shutdown.start(producer::shutdown);
      }
      assertThat(sender.failures).isEmpty();
      assertThat(servers.messages("t")).isGreaterThanOrEqualTo(sender.sent.get());
    }
  }

  /** Sends one message at a time, with pauses that leave CPU time to the servers. */
  private static final class Sender implements Runnable {

    private final DefaultMQProducer producer;
    private final AtomicLong sent = new AtomicLong();
    private final List<Exception> failures = new CopyOnWriteArrayList<>();
    private volatile boolean over;

    Sender(DefaultMQProducer producer) {
      this.producer = producer;
    }

    @Override
    public void run() {
      while (!over) {
        String body = Long.toString(sent.get());
        try {
          producer.send(new Message("t", body.getBytes(UTF_8)));
          sent.incrementAndGet();
          LockSupport.parkNanos(PAUSE_NANOS);
        } catch (InterruptedException e) {
          return;
        } catch (MQClientException | RemotingException | MQBrokerException e) {
          failures.add(e);
        }
      }
    }
  }
}
