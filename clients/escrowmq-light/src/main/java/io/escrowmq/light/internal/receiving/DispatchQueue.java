package io.escrowmq.light.internal.receiving;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SequencedCollection;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which messages may run: those of one {@link OrderScope} one after another, all others at
 * any time, and the oldest first. A message is <i>taken</i> from {@link #take} until {@link
 * #release} or {@link #putBack}, and holds back the later messages of its scope during that time.
 *
 * <p>For a fast listener, the messages of a pull stay in {@link MessageRange}s. Ordered messages
 * are divided into stripes by the hash of their scope, and the ranges of a stripe run one after
 * another. A scope is never in a stripe and in a {@link KeyQueue} at once.
 *
 * <p>Not thread-safe.
 */
public final class DispatchQueue<M extends Delivery> {

  private static final int MAX_STRIPES = 8;

  private static final Comparator<DispatchEntry> OLDEST_FIRST =
      (a, b) -> Long.compare(a.sequence, b.sequence);

  private final TreeSet<M> ready = new TreeSet<>(OLDEST_FIRST);
  private final TreeSet<MessageRange<M>> readyRanges = new TreeSet<>(OLDEST_FIRST);
  private final Map<OrderScope, KeyQueue<M>> keyQueues = new HashMap<>();

  /** The ranges that are not split yet, including the running ones, oldest first. */
  private final Set<MessageRange<M>> ranges = new LinkedHashSet<>();

  private final List<Deque<MessageRange<M>>> stripes = new ArrayList<>();
  private final Consumer<MessageRange<M>> onSplit;
  private long nextSequence;

  /** The messages of one scope. The first waiting one is ready if none is taken. */
  private static final class KeyQueue<M> {
    final Deque<M> waiting = new ArrayDeque<>(2);
    int taken;
  }

  /**
   * Creates an empty queue.
   *
   * @param onSplit is told once of each range that has ended
   */
  public DispatchQueue(int threads, Consumer<MessageRange<M>> onSplit) {
    this.onSplit = onSplit;
    for (int i = 0; i < Math.min(threads, MAX_STRIPES); i++) {
      stripes.add(new ArrayDeque<>());
    }
  }

  public void add(M message) {
    add(message, nextSequence++);
  }

  private void add(M message, long sequence) {
    message.sequence = sequence;
    OrderScope scope = message.scope;
    if (scope != null && !ranges.isEmpty() && !keyQueues.containsKey(scope)) {
      splitStripe(stripeOf(scope));
    }
    enqueue(message);
  }

  private void enqueue(M message) {
    KeyQueue<M> keyQueue = openKeyQueue(message);
    if (keyQueue == null || (keyQueue.taken == 0 && keyQueue.waiting.isEmpty())) {
      ready.add(message);
    }
    if (keyQueue != null) {
      keyQueue.waiting.add(message);
    }
  }

  private @Nullable KeyQueue<M> openKeyQueue(M message) {
    return message.scope == null
        ? null
        : keyQueues.computeIfAbsent(message.scope, _ -> new KeyQueue<>());
  }

  private @Nullable KeyQueue<M> keyQueueOf(M message) {
    return message.scope == null ? null : keyQueues.get(message.scope);
  }

  private int stripeOf(OrderScope scope) {
    // The multiplication makes the stripe independent of the queue, which the same hash has chosen.
    return ((scope.hashCode() * 0x9E3779B9) >>> 16) % stripes.size();
  }

  /** Adds messages without a scope as ranges of {@code rangeSize} messages. */
  public void addUnordered(MessageRange.Pull<M> pull, int rangeSize, int batchSize) {
    int[] indexes = new int[pull.count()];
    Arrays.setAll(indexes, index -> index);
    for (int from = 0; from < indexes.length; from += rangeSize) {
      int to = Math.min(indexes.length, from + rangeSize);
      addRange(
          new MessageRange<>(
              pull, indexes, from, to, batchSize, MessageRange.NO_STRIPE, nextSequence));
    }
    nextSequence += indexes.length;
  }

  /** Adds messages as one range for each stripe, except those whose scope has a key queue. */
  public void addOrdered(MessageRange.Pull<M> pull, int batchSize) {
    int[] stripeOf = new int[pull.count()];
    int[] counts = new int[stripes.size()];
    boolean single = false;
    for (int index = 0; index < stripeOf.length; index++) {
      OrderScope scope = pull.scope(index);
      // A single thread keeps the order of the whole queue, so it leaves no gap in a range.
      single = (single && counts.length == 1) || (scope != null && keyQueues.containsKey(scope));
      if (single) {
        stripeOf[index] = MessageRange.NO_STRIPE;
      } else {
        stripeOf[index] = scope == null ? index * counts.length / stripeOf.length : stripeOf(scope);
        counts[stripeOf[index]]++;
      }
    }
    addStripes(pull, stripeOf, counts, batchSize);
    for (int index = 0; index < stripeOf.length; index++) {
      if (stripeOf[index] == MessageRange.NO_STRIPE) {
        add(pull.delivery(index, pull.scope(index)), nextSequence + index);
      }
    }
    nextSequence += stripeOf.length;
  }

  private void addStripes(MessageRange.Pull<M> pull, int[] stripeOf, int[] counts, int batchSize) {
    int[] ends = new int[counts.length];
    for (int stripe = 1; stripe < counts.length; stripe++) {
      ends[stripe] = ends[stripe - 1] + counts[stripe - 1];
    }
    int[] indexes = new int[stripeOf.length];
    for (int index = 0; index < stripeOf.length; index++) {
      if (stripeOf[index] != MessageRange.NO_STRIPE) {
        indexes[ends[stripeOf[index]]++] = index;
      }
    }
    for (int stripe = 0; stripe < counts.length; stripe++) {
      if (counts[stripe] > 0) {
        int from = ends[stripe] - counts[stripe];
        addRange(
            new MessageRange<>(pull, indexes, from, ends[stripe], batchSize, stripe, nextSequence));
      }
    }
  }

  private void addRange(MessageRange<M> range) {
    ranges.add(range);
    if (range.stripe == MessageRange.NO_STRIPE || stripes.get(range.stripe).isEmpty()) {
      readyRanges.add(range);
    }
    if (range.stripe != MessageRange.NO_STRIPE) {
      stripes.get(range.stripe).add(range);
    }
  }

  public boolean hasReady() {
    return !ready.isEmpty() || !readyRanges.isEmpty();
  }

  /** Takes the oldest ready entry if it is a range. Its thread must call {@link #split} later. */
  public @Nullable MessageRange<M> takeRange() {
    while (!readyRanges.isEmpty()
        && (ready.isEmpty() || readyRanges.first().sequence < ready.first().sequence)) {
      MessageRange<M> range = readyRanges.removeFirst();
      if (range.pull().isOpen()) {
        range.begin();
        return range;
      }
      split(range);
    }
    return null;
  }

  /**
   * Ends a range, unless it has ended. The messages of its running call become taken, and the rest
   * wait. Unless the range is finished, the later ranges of its stripe end too.
   */
  public void split(MessageRange<M> range) {
    if (range.isSplit()) {
      return;
    }
    if (range.stripe == MessageRange.NO_STRIPE) {
      splitOne(range);
    } else if (range.isFinished()) {
      Deque<MessageRange<M>> stripe = stripes.get(range.stripe);
      splitOne(stripe.removeFirst());
      if (!stripe.isEmpty()) {
        readyRanges.add(stripe.getFirst());
      }
    } else {
      splitStripe(range.stripe);
    }
  }

  private void splitStripe(int stripe) {
    while (!stripes.get(stripe).isEmpty()) {
      splitOne(stripes.get(stripe).removeFirst());
    }
  }

  private void splitOne(MessageRange<M> range) {
    ranges.remove(range);
    readyRanges.remove(range);
    List<M> rest = range.split();
    for (M message : range.running()) {
      KeyQueue<M> keyQueue = openKeyQueue(message);
      if (keyQueue != null) {
        keyQueue.taken++;
      }
    }
    rest.forEach(this::enqueue);
    onSplit.accept(range);
  }

  /** Splits the ranges of the pulls that match. */
  public void splitRanges(Predicate<MessageRange.Pull<M>> matches) {
    ranges.stream().filter(it -> matches.test(it.pull())).toList().forEach(this::split);
  }

  /**
   * Takes a ready message, and with it the next oldest for as long as they may join it. A message
   * can join directly behind its predecessor.
   *
   * @param choice picks the first message from the ready ones, which it gets oldest first
   * @return no message if none is ready
   */
  public List<M> take(
      Function<SequencedCollection<M>, M> choice, int max, BiPredicate<M, M> mayJoin) {
    if (ready.isEmpty()) {
      return List.of();
    }
    M first = choice.apply(ready);
    ready.remove(first);
    M successor = markTaken(first);
    if (max == 1) {
      return List.of(first);
    }
    List<M> batch = new ArrayList<>(List.of(first));
    PriorityQueue<M> successors = new PriorityQueue<>(OLDEST_FIRST);
    while (batch.size() < max) {
      if (successor != null) {
        successors.add(successor);
      }
      M next = older(successors.peek(), ready.isEmpty() ? null : ready.first());
      if (next == null || !mayJoin.test(first, next)) {
        break;
      }
      batch.add(next.equals(successors.peek()) ? successors.remove() : ready.removeFirst());
      successor = markTaken(next);
    }
    return batch;
  }

  private @Nullable M older(@Nullable M one, @Nullable M other) {
    return one == null || (other != null && other.sequence < one.sequence) ? other : one;
  }

  /** Returns the message's successor. */
  private @Nullable M markTaken(M message) {
    KeyQueue<M> keyQueue = keyQueueOf(message);
    if (keyQueue == null) {
      return null;
    }
    keyQueue.waiting.removeFirst();
    keyQueue.taken++;
    return keyQueue.waiting.peekFirst();
  }

  /** Forgets a taken message. Returns true if it was the last message of its scope. */
  public boolean release(M message) {
    KeyQueue<M> keyQueue = keyQueueOf(message);
    if (keyQueue == null || --keyQueue.taken > 0) {
      return false;
    }
    if (keyQueue.waiting.isEmpty()) {
      keyQueues.remove(message.scope);
      return true;
    }
    ready.add(keyQueue.waiting.getFirst());
    return false;
  }

  /** Makes a taken message wait again, in its former place. */
  public void putBack(M message) {
    KeyQueue<M> keyQueue = keyQueueOf(message);
    if (keyQueue == null) {
      ready.add(message);
      return;
    }
    Deque<M> earlier = new ArrayDeque<>();
    while (!keyQueue.waiting.isEmpty() && keyQueue.waiting.getFirst().sequence < message.sequence) {
      earlier.push(keyQueue.waiting.removeFirst());
    }
    keyQueue.waiting.addFirst(message);
    earlier.forEach(keyQueue.waiting::addFirst);
    release(message);
  }

  /** Returns the messages that wait behind a taken message, oldest first, as a mutable view. */
  Collection<M> behind(M taken) {
    KeyQueue<M> keyQueue = keyQueueOf(taken);
    return keyQueue == null ? Collections.emptyList() : keyQueue.waiting;
  }

  /** Removes the messages of a source that wait behind a taken message, and returns them. */
  public List<M> removeBehind(M taken, Object source) {
    List<M> removed = new ArrayList<>();
    behind(taken).removeIf(it -> it.source().equals(source) && removed.add(it));
    return removed;
  }

  /** Removes the waiting messages that match, except those in ranges, and returns them in order. */
  public List<M> removeIf(Predicate<M> matches) {
    List<M> removed = new ArrayList<>();
    ready.removeIf(it -> matches.test(it) && (it.scope != null || removed.add(it)));
    keyQueues
        .values()
        .removeIf(keyQueue -> {
          keyQueue.waiting.removeIf(it -> matches.test(it) && removed.add(it));
          if (keyQueue.taken == 0 && !keyQueue.waiting.isEmpty()) {
            ready.add(keyQueue.waiting.getFirst());
          }
          return keyQueue.taken == 0 && keyQueue.waiting.isEmpty();
        });
    removed.sort(OLDEST_FIRST);
    return removed;
  }
}
