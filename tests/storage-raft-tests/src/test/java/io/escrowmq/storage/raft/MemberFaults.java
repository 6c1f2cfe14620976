package io.escrowmq.storage.raft;

import java.io.IOException;
import java.util.List;

/** Injects faults into one or several members. */
record MemberFaults(KilledMembers members, MemberLinks links, MemberDisks disks) {

  enum Fault {
    /** No fault. On a busy machine, a leader may still be considered dead. */
    NONE,
    KILL,
    PAUSE,
    /** The member is cut off in both directions. */
    ALONE,
    /** The member can send to the others, but receives nothing. */
    DEAF,
    /** The member receives from the others, but cannot send. */
    MUTE,
    /** The member is connected to only one of the others. */
    ONE_LINK,
    /** All members are cut off from each other. */
    NO_NETWORK,
    /** The member's disk is full. It may free space by deleting files, and lead again. */
    FULL_DISK,
    SLOW_SYNCS;

    /** True if the member cannot lead while it lasts. */
    private boolean silences() {
      return switch (this) {
        case KILL, PAUSE, ALONE, DEAF, MUTE -> true;
        case NONE, ONE_LINK, NO_NETWORK, FULL_DISK, SLOW_SYNCS -> false;
      };
    }
  }

  record Strike(Fault fault, int member) {
    @Override
    public String toString() {
      return fault + " of " + member;
    }
  }

  /** Returns the member that loses the leadership through these faults, if it has it. */
  static int silenced(List<Strike> strikes) {
    return strikes.stream()
        .filter(strike -> strike.fault().silences())
        .map(Strike::member)
        .findFirst()
        .orElse(KilledMembers.NOBODY);
  }

  void begin(Strike strike) throws IOException, InterruptedException {
    int member = strike.member();
    switch (strike.fault()) {
      case NONE -> {}
      case KILL -> members.kill(member);
      case PAUSE -> members.signal(member, "STOP");
      case ALONE -> {
        links.cutFrom(member);
        links.cutTo(member);
      }
      case DEAF -> links.cutTo(member);
      case MUTE -> links.cutFrom(member);
      case ONE_LINK -> {
        int other = (member + 1) % links.addresses().size();
        links.cut(member, other);
        links.cut(other, member);
      }
      case NO_NETWORK -> {
        for (int each = 0; each < links.addresses().size(); each++) {
          links.cutTo(each);
        }
      }
      case FULL_DISK -> disks.fill(member);
      case SLOW_SYNCS -> disks.slow(member, members.pid(member));
    }
  }

  void end(Strike strike) throws IOException, InterruptedException {
    switch (strike.fault()) {
      case NONE -> {}
      case KILL -> members.start(strike.member());
      case PAUSE -> members.signal(strike.member(), "CONT");
      case ALONE, DEAF, MUTE, ONE_LINK, NO_NETWORK -> links.heal();
      case FULL_DISK -> disks.free(strike.member());
      case SLOW_SYNCS -> disks.hurry(strike.member());
    }
  }
}
