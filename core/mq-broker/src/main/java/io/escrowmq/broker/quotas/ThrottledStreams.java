package io.escrowmq.broker.quotas;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies quotas to the input that stream applications read. Commits and their output messages are
 * not throttled, because a commit decides a transaction.
 */
record ThrottledStreams(StreamServices streams, QuotaScope scope, RequestThrottler throttler)
    implements StreamServices {

  @Override
  public ReadEvents.Answer events(ReadEvents request) {
    List<RateQuota> quotas =
        request.cursors().stream().flatMap(cursor -> Stream.ofNullable(quotaOf(cursor))).toList();
    quotas.forEach(RateQuota::openRead);
    try {
      return throttledEvents(request);
    } finally {
      quotas.forEach(RateQuota::closeRead);
    }
  }

  private ReadEvents.Answer throttledEvents(ReadEvents request) {
    List<ReadEvents.Cursor> cursors = new ArrayList<>();
    for (ReadEvents.Cursor cursor : request.cursors()) {
      RateQuota quota = quotaOf(cursor);
      if (quota != null && quota.isExhausted()) {
        return BrokerExceptions.await(throttler.<ReadEvents.Answer>refuse(quota));
      }
      cursors.add(quota == null ? cursor : narrowed(cursor, quota));
    }
    ReadEvents.Answer answer =
        streams.events(
            new ReadEvents(
                request.application(),
                request.id(),
                request.waitMs(),
                request.revision(),
                request.withTasks(),
                cursors,
                request.options()));
    long delayMs = 0;
    for (int i = 0; i < answer.pages().size(); i++) {
      RateQuota quota = quotaOf(cursors.get(i));
      PackedEvents events = answer.pages().get(i).events();
      if (quota != null && events.count() > 0) {
        delayMs = Math.max(delayMs, quota.charge(events.count(), events.sizeBytes()));
      }
    }
    return BrokerExceptions.await(
        throttler.delay(CompletableFuture.completedFuture(answer), delayMs));
  }

  /**
   * Returns the quota for a cursor, or null. Repartitioned events have no quota, because they were
   * counted when the application read its input.
   */
  private @Nullable RateQuota quotaOf(ReadEvents.Cursor cursor) {
    return cursor.handedOver() ? null : scope.ofRead(cursor.name());
  }

  private static ReadEvents.Cursor narrowed(ReadEvents.Cursor cursor, RateQuota quota) {
    return new ReadEvents.Cursor(
        cursor.name(),
        cursor.handedOver(),
        cursor.queue(),
        cursor.from(),
        cursor.committed(),
        quota.maxReadMessages(cursor.mostEvents()),
        quota.maxReadBytes(cursor.mostBytes()));
  }

  @Override
  public Open.Answer open(Open request) {
    return streams.open(request);
  }

  @Override
  public Take.Answer take(Take request, ClientConnection from) {
    return streams.take(request, from);
  }

  @Override
  public ReadState.Answer state(ReadState request) {
    return streams.state(request);
  }

  @Override
  public Commit.Verdict commit(Commit request, ClientConnection from) {
    return streams.commit(request, from);
  }

  @Override
  public List<String> inputs(String application) {
    return streams.inputs(application);
  }

  @Override
  public List<String> outputs(String application) {
    return streams.outputs(application);
  }

  @Override
  public boolean ownsLateTopic(String application) {
    return streams.ownsLateTopic(application);
  }
}
