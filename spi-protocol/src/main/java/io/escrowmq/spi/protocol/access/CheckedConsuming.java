package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.ConsumeServices;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.QueueHandover;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

record CheckedConsuming(
    ConsumeServices consuming,
    PermissionChecker permissionChecker,
    RetryOffsetGuard retryOffsetGuard)
    implements ConsumeServices {

  @Override
  public CompletionStage<PullAnswer> pull(PullRequest request) {
    return checked(request, consuming::pull);
  }

  /**
   * Applies the same checks as a plain pull. The batches need not be unpacked: messages are checked
   * one by one only in retry and dead-letter topics, which have no record batches.
   */
  @Override
  public CompletionStage<PullAnswer> pullRecordBatches(PullRequest request) {
    return checked(request, consuming::pullRecordBatches);
  }

  /**
   * Checks the permission before the pull and again on its response, because the user may lose the
   * permission during a long poll.
   */
  private CompletionStage<PullAnswer> checked(
      PullRequest request, Function<PullRequest, CompletionStage<PullAnswer>> pull) {
    return PermissionChecker.checkThenCall(
        () -> {
          require(request);
          if (request.commitOffset().orElse(-1) >= 0) {
            retryOffsetGuard.require(
                request.consumerGroup(), request.queue(), request.commitOffset().getAsLong());
          }
        },
        () ->
            pull.apply(request)
                .thenApply(answer -> {
                  PermissionChecker.checkOrClose(() -> require(request), answer::close);
                  return allowed(request, answer);
                }));
  }

  /**
   * For retry and dead-letter topics, truncates the response before the first message that the
   * caller may not consume. That message waits for an authorized consumer, because skipping it
   * would lose it for the group.
   */
  private PullAnswer allowed(PullRequest request, PullAnswer answer) {
    List<Message> messages = answer.messages();
    if (!MessageOrigin.isRetryOrDeadLetter(request.queue().topic()) || messages.isEmpty()) {
      return answer;
    }
    List<Message> allowed = permissionChecker.consumablePrefix(messages, answer::close);
    if (allowed.size() == messages.size()) {
      return answer;
    }
    return new PullAnswer(
        answer.status(),
        allowed,
        answer.flags().contains(PullAnswer.Flag.LEASED)
            ? answer.nextOffset()
            : messages.get(allowed.size()).queueOffset(),
        answer.bounds(),
        answer.source(),
        answer.flags());
  }

  private void require(PullRequest request) {
    permissionChecker.requireTopicAndGroup(
        request.queue().topic(), request.consumerGroup(), PermissionChecker.SUB);
  }

  @Override
  public ProgressReport.Result report(ProgressReport report) {
    permissionChecker.requireTopicAndGroup(
        report.queue().topic(), report.consumerGroup(), PermissionChecker.SUB);
    if (report.position() != ProgressReport.NO_POSITION) {
      retryOffsetGuard.require(report.consumerGroup(), report.queue(), report.position());
    }
    for (ProgressReport.Entry entry : report.entries()) {
      retryOffsetGuard.require(report.queue(), entry.offset(), entry.offset() + 1);
    }
    return consuming.report(report);
  }

  @Override
  public Set<QueueId> lock(String consumerGroup, String clientId, Collection<QueueId> queues) {
    require(consumerGroup, queues);
    return consuming.lock(consumerGroup, clientId, queues);
  }

  @Override
  public void unlock(String consumerGroup, String clientId, Collection<QueueId> queues) {
    require(consumerGroup, queues);
    consuming.unlock(consumerGroup, clientId, queues);
  }

  private void require(String consumerGroup, Collection<QueueId> queues) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.SUB);
    queues.stream()
        .map(QueueId::topic)
        .distinct()
        .forEach(topic -> permissionChecker.requireTopic(topic, PermissionChecker.SUB));
  }

  @Override
  public PopServices popping() {
    return new CheckedPopping(consuming.popping(), permissionChecker);
  }

  @Override
  public QueueHandover handover() {
    return new CheckedHandover(consuming.handover(), permissionChecker);
  }
}
