package io.escrowmq.light.internal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the sends of one topic into groups, without a linger time: a group is ready to be sent
 * when it is full, or when fewer than two groups are in flight. After each call that changes the
 * state, the caller must send the groups of {@link #takeReady}. Thread-safe and non-blocking.
 *
 * <p>The in-flight messages of an ordering key are always in one request, which a broker stores
 * atomically. The key's later messages wait for that request and are then sent together. Retries
 * and rejections therefore cannot reorder the messages of a key, and the broker needs no sequence
 * numbers.
 *
 * <p>A failed asynchronous send <em>pauses</em> its ordering key, because the application may send
 * the next message before it learns of the failure. The key then admits no send until {@link
 * #resume}, because only the application knows which of its messages must come next.
 */
public final class SendAccumulator<T extends QueuedSend> {

  private static final int MAX_UNANSWERED_GROUPS = 2;

  /**
   * The time after which an in-flight group no longer delays the next group, which may go to
   * another broker. This is also the maximum amount by which adding a send may shorten a group's
   * timeout.
   */
  private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The number of messages at which a group without ordering keys is full. The number doubles with
   * each group in flight, so that a short burst is spread over the queues and a sustained load gets
   * large requests.
   */
  private static final int INITIAL_GROUP_SIZE = 8;

  private static final int MAX_DOUBLINGS = 9;

  /** Beyond this number, the key that has been unused for the longest time resumes. */
  private static final int MAX_PAUSED_KEYS = 100_000;

  private final ClientClock clock;
  private final long timeoutNanos;
  private final GroupCollector unkeyed = new GroupCollector();
  private final GroupCollector keyed = new GroupCollector();
  private final Map<String, KeyState<T>> keys = new HashMap<>();

  /** The paused keys, in the order of their last use. */
  private final SequencedSet<String> paused = new LinkedHashSet<>();

  private final List<SendGroup<T>> ready = new ArrayList<>();
  private volatile boolean batching = true;
  private int unfinished;
  private boolean usedSinceSweep = true;
  private boolean retired;

  /** The result of {@link #add}. */
  public enum Admission {
    /** The send waits in the accumulator. */
    QUEUED,
    /** The send is accepted, and a group is ready. */
    READY,
    /** The send is rejected, because its predecessor has failed. */
    PREDECESSOR_FAILED,
    /** The send is rejected, because its ordering key is paused. */
    PAUSED,
    /** The send is rejected, because the accumulator was idle and must be replaced. */
    RETIRED
  }

  /** The unfinished sends of one ordering key. */
  static final class KeyState<T> {
    private final ArrayDeque<T> waiting = new ArrayDeque<>(0);

    /** The number of this key's sends that have been added to a group and have not finished. */
    private int inGroups = 1;
  }

  /**
   * The group that is being filled and the groups in flight. There is one instance for messages
   * with an ordering key, and one for messages without.
   */
  private final class GroupCollector {
    private final Queue<SendGroup<T>> unanswered = new ArrayDeque<>();
    private @Nullable SendGroup<T> open;

    SendGroup<T> add(T send) {
      SendGroup<T> group = open;
      if (group == null || !group.tryAdd(send)) {
        seal();
        group = new SendGroup<>(clock.nanos() + timeoutNanos);
        group.tryAdd(send);
        open = group;
      }
      return group;
    }

    void sealIfDue() {
      SendGroup<T> group = open;
      if (group != null && (unanswered.size() < MAX_UNANSWERED_GROUPS || isFull(group))) {
        seal();
      }
    }

    private boolean isFull(SendGroup<T> group) {
      return group.sends.size() >= INITIAL_GROUP_SIZE << Math.min(unanswered.size(), MAX_DOUBLINGS)
          && group.sends.get(0).orderingKey == null;
    }

    void seal() {
      SendGroup<T> group = open;
      if (group != null) {
        open = null;
        group.sealedNanos = clock.nanos();
        unanswered.add(group);
        ready.add(group);
      }
    }

    void sweep(long nowNanos) {
      unanswered.removeIf(group -> nowNanos - group.sealedNanos >= MAX_DELAY_NANOS);
      sealIfDue();
    }
  }

  /** Creates an accumulator whose groups time out {@code timeoutNanos} after their first send. */
  public SendAccumulator(ClientClock clock, long timeoutNanos) {
    this.clock = clock;
    this.timeoutNanos = timeoutNanos;
  }

  /**
   * Adds a send.
   *
   * @param previous an earlier send with the same ordering key; if it has already failed, {@code
   *     send} is rejected
   */
  public synchronized Admission add(T send, @Nullable T previous) {
    if (retired) {
      return Admission.RETIRED;
    }
    if (previous != null && previous.failed) {
      send.failed = true;
      return Admission.PREDECESSOR_FAILED;
    }
    if (!paused.isEmpty() && paused.contains(send.orderingKey)) {
      paused.addLast(send.orderingKey);
      send.failed = true;
      return Admission.PAUSED;
    }
    return queue(send);
  }

  private void markFailed(T send) {
    send.failed = true;
    if (send.isAsync() && send.orderingKey != null) {
      paused.addLast(send.orderingKey);
      if (paused.size() > MAX_PAUSED_KEYS) {
        paused.removeFirst();
      }
    }
  }

  /** Admits all sends with this ordering key again. */
  public synchronized void resume(String orderingKey) {
    paused.remove(orderingKey);
  }

  /**
   * Records that a send has failed before it was added. Returns false if the accumulator was idle
   * and must be replaced.
   */
  public synchronized boolean onRejected(T send) {
    markFailed(send);
    return !retired;
  }

  private Admission queue(T send) {
    usedSinceSweep = true;
    unfinished++;
    if (send.orderingKey != null && waitsForKey(send, send.orderingKey)) {
      return Admission.QUEUED;
    }
    if (mayJoin(send)) {
      collectorOf(send).add(send);
      collectorOf(send).sealIfDue();
    } else {
      sendSingly(send);
    }
    return ready.isEmpty() ? Admission.QUEUED : Admission.READY;
  }

  private boolean waitsForKey(T send, String orderingKey) {
    KeyState<T> state = keys.get(orderingKey);
    if (state == null) {
      state = new KeyState<>();
      keys.put(orderingKey, state);
      send.keyState = state;
      return false;
    }
    send.keyState = state;
    return state.waiting.add(send);
  }

  /**
   * Whether the send may share a group with other sends. A send that has already waited for more
   * than {@link #MAX_DELAY_NANOS} is sent alone. A group has the earliest deadline of its sends, so
   * such a send would shorten the timeout of the others.
   */
  private boolean mayJoin(T send) {
    return batching
        && !send.single
        && (!send.hasDeadline
            || send.deadlineNanos - clock.nanos() >= timeoutNanos - MAX_DELAY_NANOS);
  }

  private GroupCollector collectorOf(T send) {
    return send.orderingKey == null ? unkeyed : keyed;
  }

  private void sendSingly(T send) {
    send.single = true;
    SendGroup<T> group =
        new SendGroup<>(send.hasDeadline ? send.deadlineNanos : clock.nanos() + timeoutNanos);
    group.sends.add(send);
    ready.add(group);
  }

  /** Removes and returns the groups to send. */
  public synchronized List<SendGroup<T>> takeReady() {
    List<SendGroup<T>> all = List.copyOf(ready);
    ready.clear();
    return all;
  }

  /**
   * Records whether the broker of the latest request accepts record batches. While batches are not
   * accepted, each send gets a request of its own. Returns true if a group may have become ready.
   */
  public boolean setBatching(boolean supported) {
    if (batching == supported) {
      return false;
    }
    synchronized (this) {
      batching = supported;
      unkeyed.seal();
      keyed.seal();
    }
    return true;
  }

  /** Records that a broker has stored these messages of a group. */
  public synchronized void onStored(SendGroup<T> group, List<T> sends) {
    unfinished -= sends.size();
    if (!keys.isEmpty()) {
      for (T send : sends) {
        if (leaveGroup(send)) {
          release(send);
        }
      }
    }
    end(group, sends);
  }

  /**
   * Records that these messages have failed. Returns the later sends with the same ordering keys,
   * which the caller must fail too.
   */
  public synchronized List<T> onFailed(SendGroup<T> group, List<T> sends) {
    List<T> successors = new ArrayList<>();
    for (T send : sends) {
      markFailed(send);
      if (leaveGroup(send)) {
        successors.addAll(Objects.requireNonNull(keys.remove(send.orderingKey)).waiting);
      }
    }
    successors.forEach(this::markFailed);
    unfinished -= sends.size() + successors.size();
    end(group, sends);
    return successors;
  }

  /**
   * Records that a broker does not accept these messages as a record batch. Each message is sent
   * again in a request of its own, and the messages of an ordering key one after another.
   */
  public synchronized void onRefusedAsBatch(SendGroup<T> group, List<T> sends) {
    for (int i = sends.size() - 1; i >= 0; i--) {
      T send = sends.get(i);
      send.single = true;
      if (send.keyState != null) {
        stateOf(send).waiting.addFirst(send);
      }
    }
    for (T send : sends) {
      if (send.keyState == null) {
        send.setDeadline(group.deadlineNanos);
        sendSingly(send);
      } else if (leaveGroup(send)) {
        release(send);
      }
    }
    end(group, sends);
  }

  /**
   * Records that a send's request has ended. Returns true if the send is ordered and no other send
   * with its ordering key is still in a group.
   */
  private static boolean leaveGroup(QueuedSend send) {
    KeyState<?> state = send.keyState;
    return state != null && --state.inGroups == 0;
  }

  private KeyState<T> stateOf(T send) {
    return Objects.requireNonNull(keys.get(send.orderingKey));
  }

  /**
   * Called when the request of {@code last} has ended. Moves the waiting sends with the same
   * ordering key into one group, as many as fit into the group and into one request.
   */
  private void release(T last) {
    KeyState<T> state = stateOf(last);
    T first = state.waiting.poll();
    if (first == null) {
      keys.remove(last.orderingKey);
      return;
    }
    state.inGroups = 1;
    if (!mayJoin(first)) {
      sendSingly(first);
      return;
    }
    SendGroup<T> group = keyed.add(first);
    RecordBatchEncoder.RequestSize request = new RecordBatchEncoder.RequestSize();
    request.tryAdd(first);
    for (T next = state.waiting.peek();
        next != null && mayJoin(next) && request.tryAdd(next) && group.tryAdd(next);
        next = state.waiting.peek()) {
      state.waiting.remove();
      state.inGroups++;
    }
  }

  private void end(SendGroup<T> group, List<T> sends) {
    GroupCollector collector = collectorOf(sends.get(0));
    group.ended += sends.size();
    if (group.ended == group.sends.size()) {
      collector.unanswered.remove(group);
    }
    collector.sealIfDue();
  }

  /**
   * Stops waiting for groups that have been in flight for {@link #MAX_DELAY_NANOS}, so that the
   * next groups can be sent. Returns true if the accumulator has been idle since the previous call;
   * the accumulator then rejects all further sends.
   */
  public synchronized boolean sweep(long nowNanos) {
    unkeyed.sweep(nowNanos);
    keyed.sweep(nowNanos);
    retired |= unfinished == 0 && !usedSinceSweep && paused.isEmpty();
    usedSinceSweep = false;
    return retired;
  }
}
