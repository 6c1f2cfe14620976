package io.escrowmq.crash.bank;

import java.util.Arrays;
import java.util.List;

/** The faults that a campaign injects from outside the processes. */
enum Fault {
  KILL_SERVER(Sort.KILL),
  STOP_SERVER(Sort.PAUSE),
  KILL_SENDER(Sort.KILL),
  STOP_SENDER(Sort.PAUSE),
  KILL_RECEIVER(Sort.KILL),
  STOP_RECEIVER(Sort.PAUSE),
  CRASH_DATABASE(Sort.KILL),
  STOP_DATABASE(Sort.PAUSE),
  RESET_CONNECTIONS(Sort.NETWORK),
  HALF_CLOSE_CONNECTIONS(Sort.NETWORK),
  DROP_BYTES(Sort.NETWORK),
  DELAY_BYTES(Sort.NETWORK);

  private final Sort sort;

  /** A category of faults, which a plan includes or omits. */
  enum Sort {
    /** A process gets SIGKILL. */
    KILL,
    /** A process is paused for a while. */
    PAUSE,
    /** The connections between clients and the server are disrupted. */
    NETWORK
  }

  Fault(Sort sort) {
    this.sort = sort;
  }

  boolean isKill() {
    return sort == Sort.KILL;
  }

  /** All kinds of one sort. */
  static List<Fault> kinds(Sort sort) {
    return Arrays.stream(values()).filter(it -> it.sort == sort).toList();
  }
}
