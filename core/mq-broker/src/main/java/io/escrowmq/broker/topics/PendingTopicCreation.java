package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.TopicConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A topic whose row is being written, and the sends that wait for it. The sends resume in arrival
 * order, which a producer that does not wait for responses relies on. Thread-safe.
 */
final class PendingTopicCreation {

  private final TopicConfig topic;
  private final Object lock = new Object();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private List<CompletableFuture<TopicConfig>> waiting = new ArrayList<>();
  private boolean published;
  private @Nullable Throwable failure;

  PendingTopicCreation(TopicConfig topic) {
    this.topic = topic;
  }

  /** Returns a future that completes once the topic exists. */
  CompletableFuture<TopicConfig> join() {
    CompletableFuture<TopicConfig> mine = new CompletableFuture<>();
    synchronized (lock) {
      if (failure != null) {
        mine.completeExceptionally(failure);
      } else if (published) {
        mine.complete(topic);
      } else {
        waiting.add(mine);
      }
    }
    return mine;
  }

  /**
   * Called when the topic's row has been written. Resumes the waiting sends in order.
   *
   * @param publish makes the topic visible to later sends; runs once no earlier send is waiting
   */
  void succeeded(Runnable publish) {
    while (true) {
      List<CompletableFuture<TopicConfig>> batch;
      synchronized (lock) {
        if (waiting.isEmpty()) {
          publish.run();
          published = true;
          ended.complete(true);
          return;
        }
        batch = waiting;
        waiting = new ArrayList<>();
      }
      batch.forEach(one -> one.complete(topic));
    }
  }

  void failed(Runnable forget, Throwable cause) {
    List<CompletableFuture<TopicConfig>> all;
    synchronized (lock) {
      forget.run();
      failure = cause;
      ended.complete(true);
      all = waiting;
      waiting = new ArrayList<>();
    }
    all.forEach(one -> one.completeExceptionally(cause));
  }

  /** Completes when the topic is visible to later sends, or its write has failed. */
  CompletionStage<Boolean> ended() {
    return ended;
  }
}
