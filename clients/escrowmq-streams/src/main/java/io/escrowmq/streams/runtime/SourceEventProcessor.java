package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.streams.runtime.responses.BodyDecompressor;
import java.util.Base64;
import java.util.Optional;

/**
 * Runs the messages of input topics through the stateless steps, as part of one batch. Not
 * thread-safe.
 */
record SourceEventProcessor(
    TaskRunner.RunnerContext runnerContext,
    CommitBatch commitBatch,
    RepartitionRouter repartitionRouter,
    PoisonPillHandler poisonPillHandler) {

  /**
   * Processes the next message of a queue. Returns false if the task was parked, or if the message
   * has more results than one commit holds and must be processed again for the rest.
   */
  boolean run(InputQueue inputQueue, ArrivalPosition arrival) {
    ActiveTask task = inputQueue.source.activeTask();
    ReadEvents.Event event = requireNonNull(inputQueue.peek(0));
    if (inputQueue.skipCompacted()) {
      // Compaction has removed the message at the previous position. If some results of that
      // message were already committed, their count must not be applied to the next message.
      task.current.sentResults = 0;
    }
    RepartitionedEvent.Origin origin =
        new RepartitionedEvent.Origin(task.name(), runnerContext.home(), inputQueue.position());
    boolean taken = event.isOmitted() || take(inputQueue, event, origin, arrival);
    if (taken) {
      inputQueue.taken++;
      task.current.events += origin.number() < task.reload.end() ? 0 : 1;
      task.current.sentResults = 0;
    }
    commitBatch.changed(task);
    return taken;
  }

  private boolean take(
      InputQueue inputQueue,
      ReadEvents.Event event,
      RepartitionedEvent.Origin origin,
      ArrivalPosition arrival) {
    ActiveTask task = inputQueue.source.activeTask();
    String topic = task.name().topic();
    // Cap the arrival time, because the message may have been stored while the broker's clock was
    // too far ahead.
    long arrivedMs = Math.min(event.storedMs(), commitBatch.nowMs);
    CommitBatch.Failure failure =
        commitBatch.attempt(
            () ->
                new ProcessingContext(commitBatch, task, origin, arrivedMs, arrival, topic)
                    .withMessage(event),
            context -> pass(inputQueue, event, context));
    if (failure == null) {
      return task.current.sentResults == 0;
    }
    boolean givenUp =
        poisonPillHandler.skipOrDeadLetter(
            commitBatch,
            task,
            origin.toString(),
            failure,
            cause ->
                Optional.of(
                    new Commit.Letter(task.name(), origin.number(), "", new byte[0], cause)),
            event.body().length);
    if (!givenUp) {
      poisonPillHandler.park(task, origin.toString(), failure);
    }
    return givenUp;
  }

  private void pass(InputQueue queue, ReadEvents.Event event, ProcessingContext context) {
    String route = event.route().isEmpty() ? queue.source.name() : event.route();
    CompiledTopology.Source source = runnerContext.topology().sources().get(route);
    if (source == null) {
      routeResent(route, bodyOf(event), context);
      return;
    }
    // A resent dead letter is never decoded ahead, because the retry topic has messages of all
    // inputs, in different formats.
    CompiledTopology.ReadAhead readAhead = event.route().isEmpty() ? source.readAhead() : null;
    Object decoded =
        readAhead == null
            ? null
            : queue.decodedAhead(readAhead.decoder(), runnerContext.resources()::offload);
    if (readAhead != null && decoded != null) {
      context.at(event.bornMs(), decoded, withSourceTime(source, readAhead.sink()));
    } else {
      context.at(event.bornMs(), bodyOf(event), withSourceTime(source, source.sink()));
    }
  }

  private static byte[] bodyOf(ReadEvents.Event event) {
    return BodyDecompressor.decompress(event.body(), event.systemFlag());
  }

  private static <V> CompiledTopology.Sink<V> withSourceTime(
      CompiledTopology.Source source, CompiledTopology.Sink<V> sink) {
    if (!source.usesSendTime()) {
      return sink;
    }
    return (value, context) -> {
      context.recordSourceTime();
      sink.accept(value, context);
    };
  }

  /**
   * Sends a resent dead letter back to the repartition or {@code isolateFailures} step in which it
   * failed. {@code route} has the form {@code step:timeMs:base64Key}.
   */
  private void routeResent(String route, byte[] body, ProcessingContext context) {
    String[] parts = route.split(":", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException(
          "a resent message belongs to '" + route + "', which this topology does not read");
    }
    long timeMs = Long.parseLong(parts[1]);
    StateKey key = new StateKey(Base64.getUrlDecoder().decode(parts[2]));
    CompiledTopology.Sink<byte[]> target = runnerContext.topology().resendTargets().get(parts[0]);
    if (target != null) {
      context.withKey(key, null).at(timeMs, body, target);
    } else {
      context.repartition(repartitionRouter.step(parts[0]).name(), key, timeMs, body);
    }
  }
}
