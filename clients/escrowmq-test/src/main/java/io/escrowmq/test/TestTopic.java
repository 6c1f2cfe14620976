package io.escrowmq.test;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/**
 * The messages of a topic, and assertions on them. An assertion that is not met within ten seconds
 * fails, with a list of the clients' operations. On a busy machine, the timeout is extended until
 * the test has polled 400 times.
 */
public final class TestTopic {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /**
   * The minimum number of polls before an assertion fails. An idle machine polls more often than
   * this within the timeout.
   */
  private static final int MIN_POLLS = 400;

  private final ServerProcess server;
  private final String name;

  TestTopic(ServerProcess server, String name) {
    this.server = server;
    this.name = name;
  }

  /** Returns the messages that are currently visible to consumers, queue by queue. */
  public List<StoredMessage> messages() {
    return server.sendCommand("messages", name).stream().map(StoredMessage::parse).toList();
  }

  /** Waits until exactly this many messages are visible; more messages fail the assertion. */
  public void hasMessages(int count) {
    await(count + " messages", messages -> messages.size() == count);
  }

  /** Waits until exactly these texts are visible, in any order. */
  public void hasTexts(String... texts) {
    List<String> wanted = Arrays.stream(texts).sorted().toList();
    await(
        "the texts " + Arrays.toString(texts),
        messages -> messages.stream().map(StoredMessage::text).sorted().toList().equals(wanted));
  }

  /** Fails immediately if a message is visible. */
  public void isEmpty() {
    List<StoredMessage> messages = messages();
    if (!messages.isEmpty()) {
      throw failure("nothing", messages);
    }
  }

  private void await(String expected, Predicate<List<StoredMessage>> met) {
    long endNanos = System.nanoTime() + TIMEOUT.toNanos();
    List<StoredMessage> messages = messages();
    for (int polls = 1; !met.test(messages); polls++) {
      if (polls >= MIN_POLLS && System.nanoTime() - endNanos > 0) {
        throw failure(expected, messages);
      }
      ClientClock.SYSTEM.trySleep(POLL_INTERVAL.toMillis());
      messages = messages();
    }
  }

  private AssertionError failure(String expected, List<StoredMessage> messages) {
    List<String> lines = new ArrayList<>();
    lines.add("expected in topic " + name + ": " + expected);
    lines.add("but there are " + messages.size() + ": " + messages);
    lines.add("Client operations:");
    server.sendCommand("events").forEach(event -> lines.add("  " + event));
    return new AssertionError(String.join("\n", lines));
  }
}
