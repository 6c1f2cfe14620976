package io.escrowmq.storage.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Whether calls to one register can have happened one after the other, each at a moment between its
 * beginning and its end. The search is that of Wing and Gong, and remembers where it was.
 */
final class Linearizability {

  private Linearizability() {}

  /**
   * A call to a register: it found a state, or another one than that, and left one.
   *
   * @param ended {@link #UNKNOWN} for a change that nobody answered: it happened or it did not
   * @param found false if the register was in any other state; then nothing was changed
   */
  record Call(long began, long ended, boolean found, String state, String next) {

    /** Later than everything. */
    static final long UNKNOWN = Long.MAX_VALUE;

    /** A read that answered this. */
    static Call read(long began, long ended, String state) {
      return new Call(began, ended, true, state, state);
    }

    /** A compare-and-set that succeeded, or may have. */
    static Call change(long began, long ended, String state, String next) {
      return new Call(began, ended, true, state, next);
    }

    /** A compare-and-set that was refused. */
    static Call refusal(long began, long ended, String state) {
      return new Call(began, ended, false, state, state);
    }

    private boolean isPossible(String now) {
      return found == state.equals(now);
    }

    private boolean changes() {
      return !state.equals(next);
    }
  }

  /** What has happened by some moment, and the state that it left. */
  private record Moment(BitSet happened, String state) {

    Moment after(int number, Call call) {
      BitSet more = (BitSet) happened.clone();
      more.set(number);
      return new Moment(more, call.changes() ? call.next() : state);
    }
  }

  /** True if there is an order in which each call could answer what it did. */
  static boolean isGiven(String first, List<Call> history) {
    List<Call> calls = history.stream().sorted(Comparator.comparingLong(Call::began)).toList();
    Set<Moment> seen = new HashSet<>();
    Deque<Moment> open = new ArrayDeque<>();
    open.push(new Moment(new BitSet(), first));
    while (!open.isEmpty()) {
      Moment now = open.pop();
      List<Integer> next = next(calls, now.happened());
      if (next.stream().allMatch(number -> calls.get(number).ended() == Call.UNKNOWN)) {
        return true;
      }
      next.removeIf(number -> !calls.get(number).isPossible(now.state()));
      // What changes nothing may as well happen at once.
      List<Integer> chosen =
          next.stream()
              .filter(number -> !calls.get(number).changes())
              .findFirst()
              .map(List::of)
              .orElse(next);
      for (int number : chosen) {
        Moment after = now.after(number, calls.get(number));
        if (seen.add(after)) {
          open.push(after);
        }
      }
    }
    return false;
  }

  /** Those that began before any other one ended. */
  private static List<Integer> next(List<Call> calls, BitSet happened) {
    List<Integer> next = new ArrayList<>();
    long end = Call.UNKNOWN;
    for (int number = happened.nextClearBit(0);
        number < calls.size() && calls.get(number).began() <= end;
        number = happened.nextClearBit(number + 1)) {
      end = Math.min(end, calls.get(number).ended());
      next.add(number);
    }
    return next;
  }
}
