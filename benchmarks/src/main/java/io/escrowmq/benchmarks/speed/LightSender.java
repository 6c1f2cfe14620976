package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends through the light client. */
final class LightSender implements MessageSender {
  private final EscrowClient client;
  private final Supplier<Outgoing> messages;

  LightSender(EscrowClient client, TopicSpec topic) {
    this(client, topic.name(), constant(topic.body()));
  }

  LightSender(EscrowClient client, String topic, Supplier<byte[]> bodies) {
    this(client, () -> Outgoing.to(topic, bodies.get()));
  }

  LightSender(EscrowClient client, Supplier<Outgoing> messages) {
    this.client = client;
    this.messages = messages;
  }

  private static Supplier<byte[]> constant(byte[] body) {
    return () -> body;
  }

  @Override
  public CompletableFuture<Sent> trySend() {
    return client.sendAsync(messages.get());
  }

  @Override
  public boolean trySend(Consumer<@Nullable Throwable> completion) {
    var _ = trySend().whenComplete((_, failure) -> completion.accept(failure));
    return true;
  }

  @Override
  public void sendAndWait() {
    client.send(messages.get());
  }

  @Override
  public void close() {
    // This sender does not own the client, which stays connected for the next measurement.
  }
}
