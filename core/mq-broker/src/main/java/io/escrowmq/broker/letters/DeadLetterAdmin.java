package io.escrowmq.broker.letters;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.letters.DeadLetterChange.Effect;
import io.escrowmq.broker.letters.DeadLetterChange.Move;
import io.escrowmq.broker.letters.DeadLetterChange.Purge;
import io.escrowmq.broker.letters.DeadLetterChange.ResendToGroup;
import io.escrowmq.broker.members.MembershipService;
import io.escrowmq.broker.messages.MessageStateMachine;
import io.escrowmq.broker.messages.MessageStateMachine.ChangeVerdict;
import io.escrowmq.broker.messages.MessageStateMachine.LetterState;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.runtime.BrokerAdmissionControl;
import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.MessageWriter;
import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.stream.coordinator.Open;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Serves operators' requests about dead letters. Blocks. Thread-safe. */
public final class DeadLetterAdmin implements DeadLetterDesk, DeadLetterChanges {

  private static final int BATCH_BYTES = 4 * 1024 * 1024;

  /** A dead letter needs up to seven mutations, and a batch one more for its audit record. */
  private static final int BATCH_LETTERS = (WriteBatch.MAX_MUTATIONS - 1) / 7;

  private final BlockStorage storage;
  private final BrokerAdmissionControl admissionControl;
  private final TopicManager topics;
  private final GroupCursors cursors;
  private final ReadChecks checks;
  private final BrokerCounters counters;
  private final MembershipService.Registry registry;
  private final MessageWriter messageWriter;
  private final StoredAuditLog audit;
  private final DeadLetterCopier copier;
  private final FailedMessages failed;

  public DeadLetterAdmin(
      BlockStorage storage,
      FailedMessages failed,
      BrokerAdmissionControl admissionControl,
      TopicManager topics,
      GroupCursors cursors,
      ReadChecks checks,
      BrokerCounters counters,
      MembershipService.Registry registry,
      MessageWriter messageWriter,
      StoredAuditLog audit,
      DeadLetterCopier copier) {
    this.storage = storage;
    this.failed = failed;
    this.admissionControl = admissionControl;
    this.topics = topics;
    this.cursors = cursors;
    this.checks = checks;
    this.counters = counters;
    this.registry = registry;
    this.messageWriter = messageWriter;
    this.audit = audit;
    this.copier = copier;
  }

  @Override
  public Map<Long, Resend> resends(QueueId deadLetterQueue, List<Long> offsets) {
    return BrokerExceptions.translate(() -> {
      Map<Long, Resend> resends = new HashMap<>();
      failed
          .statesOf(deadLetterQueue, offsets)
          .forEach((offset, letter) -> letter.resend().ifPresent(it -> resends.put(offset, it)));
      return resends;
    });
  }

  @Override
  public Map<Long, MessageStateMachine.Handling> handlings(
      QueueId deadLetterQueue, List<Long> offsets) {
    return BrokerExceptions.translate(() -> {
      Map<Long, MessageStateMachine.Handling> handlings = new HashMap<>();
      if (TopicNames.isDeadLetter(deadLetterQueue.topic())
          && failed.mayHaveHandled(TopicNames.groupOf(deadLetterQueue.topic()))) {
        NavigableSet<Long> remaining = new TreeSet<>(offsets);
        while (!remaining.isEmpty()) {
          failed
              .handlersOf(take(deadLetterQueue, remaining))
              .forEach((offset, it) -> handlings.put(offset, it.handling()));
        }
      }
      return handlings;
    });
  }

  @Override
  public Open open(QueueId deadLetterQueue, long fromOffset, long endOffset) {
    QueueBounds range = new QueueBounds(fromOffset, Math.max(fromOffset, endOffset));
    return BrokerExceptions.translate(() -> failed.countOpen(deadLetterQueue, range));
  }

  @Override
  public List<Long> removed(QueueId deadLetterQueue) {
    return BrokerExceptions.translate(() -> failed.removedIn(deadLetterQueue));
  }

  @Override
  public Target target(String consumerGroup) {
    requireGroup(consumerGroup);
    return Target.GROUP;
  }

  @Override
  public Outcome resend(Order order) {
    Effect effect = change(new DeadLetterChange(order, new ResendToGroup(true), false));
    return new Outcome(
        Target.GROUP,
        (int) effect.count(),
        (int) (effect.resentBefore() + effect.handled()),
        (int) effect.gone());
  }

  @Override
  public Effect change(DeadLetterChange change) {
    Order order = change.order();
    admissionControl.checkOpen();
    if (order.letters().size() > MAX_LETTERS) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          order.letters().size() + " dead letters in one request exceed the limit",
          "Send at most " + MAX_LETTERS + " dead letters per request.");
    }
    requireGroup(order.consumerGroup());
    return BrokerExceptions.translate(() -> failed.getExclusively(new ChangeRun(change)::run));
  }

  @Override
  public boolean isWithHandler(String consumerGroup, Message message) {
    return BrokerExceptions.translate(
        () -> failed.tracer().handlerOf(consumerGroup, message).isPresent());
  }

  @Override
  public void consumed(String consumerGroup, Letter deadLetter, String operator) {
    admissionControl.checkOpen();
    requireGroup(consumerGroup);
    QueueId queue = new QueueId(TopicNames.deadLetterOf(consumerGroup), deadLetter.queue());
    BrokerExceptions.run(() ->
        failed.closeConsumed(
            queue,
            deadLetter.offset(),
            operator,
            row ->
                audit.writeWithRecord(
                    row, "dead-letter.resend", consumerGroup, Map.of(), Map.of("messages", 1))));
  }

  /** Reads the dead letters for one batch, and removes their offsets from {@code remaining}. */
  private List<Message> take(QueueId queue, NavigableSet<Long> remaining) {
    List<Message> taken = new ArrayList<>();
    long bytes = 0;
    while (!remaining.isEmpty() && bytes < BATCH_BYTES && taken.size() < BATCH_LETTERS) {
      long from = remaining.removeFirst();
      long end = from + 1;
      while (remaining.contains(end) && taken.size() + end - from < BATCH_LETTERS) {
        end++;
      }
      for (Message deadLetter : QueueMessages.page(storage.log(), queue, from, end)) {
        remaining.headSet(deadLetter.queueOffset(), true).clear();
        taken.add(deadLetter);
        bytes += deadLetter.size();
      }
    }
    return taken;
  }

  private void requireGroup(String consumerGroup) {
    if (!registry.table().contains(consumerGroup)) {
      throw new BrokerException(
          ErrorCode.GROUP_NOT_FOUND,
          "consumer group " + consumerGroup + " does not exist",
          "Check the group's name. A deleted group no longer has dead letters.");
    }
  }

  /**
   * Executes one change. A dead letter's copy, the row that records the change and the audit record
   * are written in one batch, so a repeated request produces only one message. A preview builds the
   * same copies without writing them.
   */
  private final class ChangeRun {
    private final DeadLetterChange change;
    private final Order order;
    private final RetryQueueSelector retryQueues;

    ChangeRun(DeadLetterChange change) {
      this.change = change;
      this.order = change.order();
      this.retryQueues =
          new RetryQueueSelector(
              storage, topics, cursors, checks, registry.consumers(), order.consumerGroup());
    }

    Effect run() {
      if (change.operation() instanceof Move(String topic)) {
        TopicConfig _ = copier.requireMoveTarget(topic);
      }
      boolean newest =
          change.named() && order.again() && change.operation() instanceof ResendToGroup;
      Map<QueueId, NavigableSet<Long>> byQueue = new TreeMap<>();
      for (Letter letter :
          order.letters().stream().sorted(Comparator.comparingLong(Letter::offset)).toList()) {
        QueueId queue = new QueueId(TopicNames.deadLetterOf(order.consumerGroup()), letter.queue());
        byQueue
            .computeIfAbsent(queue, _ -> new TreeSet<>())
            .add(newest ? failed.newestOf(queue, letter.offset()) : letter.offset());
      }
      return byQueue.entrySet().stream()
          .map(it -> run(it.getKey(), it.getValue()))
          .reduce(Effect.NONE, Effect::plus);
    }

    private Effect run(QueueId queue, NavigableSet<Long> remaining) {
      int gone = remaining.size();
      Map<Long, LetterState> states = failed.currentStatesOf(queue, remaining);
      remaining.removeIf(it -> verdict(states.get(it), false) == ChangeVerdict.GONE);
      if (!change.preview()) {
        logReplaced(queue);
        failed.beforeChange(queue);
      }
      Effect effect = Effect.NONE;
      while (!remaining.isEmpty()) {
        List<Message> deadLetters = take(queue, remaining);
        gone -= deadLetters.size();
        effect = effect.plus(apply(deadLetters, states));
      }
      if (!change.preview()) {
        failed.afterChange(queue);
      }
      return effect.plus(new Effect(0, 0, 0, 0, gone));
    }

    /** Keeps the steps of the replaced letters, which the change removes. */
    private void logReplaced(QueueId queue) {
      NavigableSet<Long> replaced =
          new TreeSet<>(failed.replacedIn(queue))
              .tailSet(storage.archive().localStartOffset(queue), true);
      while (!replaced.isEmpty()) {
        StoreWrites.inChunks(
            storage,
            take(queue, replaced).stream()
                .flatMap(it -> failed.tracer().log().rowOfReplaced(it).stream())
                .toList());
      }
    }

    private ChangeVerdict verdict(@Nullable LetterState state, boolean withHandler) {
      LetterState letter = Objects.requireNonNull(state);
      return change.operation() instanceof Purge
          ? MessageStateMachine.onPurge(letter)
          : MessageStateMachine.onResend(letter, order.again(), change.named(), withHandler);
    }

    private Effect apply(List<Message> deadLetters, Map<Long, LetterState> states) {
      Set<Long> handled =
          change.handled() || change.operation() instanceof Purge
              ? Set.of()
              : failed.handlersOf(deadLetters).keySet();
      Map<ChangeVerdict, List<Message>> verdicts =
          deadLetters.stream()
              .collect(
                  Collectors.groupingBy(it ->
                      verdict(states.get(it.queueOffset()), handled.contains(it.queueOffset()))));
      List<Message> open = verdicts.getOrDefault(ChangeVerdict.APPLY, List.of());
      SupersededDeadLetters values = new SupersededDeadLetters(storage, topics);
      List<Message> chosen =
          change.operation() instanceof ResendToGroup(boolean superseded) && !superseded
              ? values.excludeFrom(open)
              : open;
      List<Mutation> batch = new ArrayList<>();
      chosen.forEach(letter ->
          copyOf(letter, values).ifPresent(it -> batch.add(new Mutation.Append(it.queueId(), it))));
      if (!change.preview() && !chosen.isEmpty()) {
        retryQueues.createQueues();
        batch.add(auditRecord(chosen));
        chosen.forEach(it ->
            failed
                .tracer()
                .log()
                .rowOf(change, it, Objects.requireNonNull(states.get(it.queueOffset())))
                .ifPresent(batch::add));
        failed.close(change, chosen, states, batch, this::write);
      }
      return new Effect(
          chosen.size(),
          verdicts.getOrDefault(ChangeVerdict.RESENT_BEFORE, List.of()).size(),
          open.size() - chosen.size(),
          verdicts.getOrDefault(ChangeVerdict.HANDLED, List.of()).size(),
          0);
    }

    private Optional<Message> copyOf(Message deadLetter, SupersededDeadLetters values) {
      return switch (change.operation()) {
        case ResendToGroup(boolean superseded) ->
            Optional.of(
                copier.retry(
                    deadLetter,
                    retryQueues.select(deadLetter),
                    superseded ? Optional.empty() : values.checkedEnd(deadLetter),
                    change.handled()));
        case Move(String topic) -> {
          requireRecognizable(deadLetter, topic);
          yield Optional.of(
              copier.moved(deadLetter, copier.requireMoveTarget(topic), change.handled()));
        }
        case Purge _ -> Optional.empty();
      };
    }

    /** The inboxes of a topic's other groups remember only the messages that the topic has. */
    private void requireRecognizable(Message letter, String topic) {
      if (MessageOrigin.all(letter).contains(topic)
          && hasLostOriginal(letter, topic)
          && !Set.of(order.consumerGroup()).containsAll(cursors.inTopics(Set.of(topic)).keySet())) {
        throw BrokerExceptions.illegalOperation(
            "the original of dead letter %s-%s has expired, so the other groups of topic %s could process it a second time"
                .formatted(letter.queue(), letter.queueOffset(), topic),
            "Resend the letter to its group, or move it to another topic.");
      }
    }

    private boolean hasLostOriginal(Message letter, String topic) {
      return OriginalReference.findInAllTiers(storage, letter)
          .filter(it -> it.queue().topic().equals(topic))
          .map(it -> it.offset() < storage.log().bounds(it.queue()).min())
          .orElseGet(() ->
              topics.readQueues(topic).stream().anyMatch(it -> storage.log().bounds(it).min() > 0));
    }

    private Mutation auditRecord(List<Message> deadLetters) {
      String group = order.consumerGroup();
      int count = deadLetters.size();
      Map<String, Object> ids =
          new TreeMap<>(
              Map.of("ids", deadLetters.stream().flatMap(it -> it.uniqueKey().stream()).toList()));
      if (change.handled()) {
        ids.put("handled", true);
      }
      return switch (change.operation()) {
        case ResendToGroup _ ->
            audit.record(
                "dead-letter.resend", group, ids, Map.of("messages", count, "to", "group"));
        case Move(String topic) ->
            audit.record("dead-letter.move", group, ids, Map.of("messages", count, "topic", topic));
        case Purge _ -> audit.record("dead-letter.purge", group, ids, Map.of("messages", count));
      };
    }

    private void write(WriteBatch batch) {
      if (!messageWriter.writeAndWait(batch).applied()) {
        throw new BrokerException(
            ErrorCode.ILLEGAL_OPERATION,
            "the same dead letters of group "
                + order.consumerGroup()
                + " were changed concurrently",
            "Check which dead letters remain, and try again.");
      }
      if (change.operation() instanceof Move(String topic)) {
        for (Mutation mutation : batch.mutations()) {
          if (mutation instanceof Mutation.Append(QueueId queue, Message copy)
              && queue.topic().equals(topic)) {
            counters.sent(topic, 1, copy.size());
          }
        }
      }
    }
  }
}
