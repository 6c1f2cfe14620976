package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.MemberFaults.Fault;
import io.escrowmq.storage.raft.MemberFaults.Strike;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three members under load, and repeatedly kills, pauses or disconnects one or two of them, or
 * makes their disks full or slow. No acknowledged write may be lost, no decision reversed, the
 * members' stores must be equal, and reads and compare-and-set must be linearizable.
 */
final class KillIT {

  private static final int MEMBERS = 3;
  private static final int ROUNDS = Integer.getInteger("escrowmq.raft.rounds", 200);

  /** How long a fault may last after the other members have resumed. */
  private static final int MAX_MS = 800;

  /** One in this many faults lasts for seconds. */
  private static final int LONG_ONES = 25;

  /** A leader without a majority steps down after this time. */
  private static final int STEP_DOWN_MS = 1500;

  @TempDir private Path folder;

  @Test
  @Tag("campaign")
  @Timeout(value = 4, unit = TimeUnit.HOURS)
  void faultsLoseNothing() throws Exception {
    Random random = new Random(Seeds.seed("KillIT"));
    KillLedger ledger = new KillLedger();
    RegisterHistories histories = new RegisterHistories();
    WriteOutageRecorder silence = new WriteOutageRecorder();
    try (MemberDisks disks = new MemberDisks(folder, MEMBERS);
        MemberLinks links = new MemberLinks(folder, MEMBERS);
        KilledMembers members = new KilledMembers(folder, links, ledger, histories, silence)) {
      MemberFaults faults = new MemberFaults(members, links, disks);
      for (int member = 0; member < MEMBERS; member++) {
        members.start(member);
      }
      for (int round = 0; round < ROUNDS; round++) {
        members.awaitAll();
        int leader = members.awaitProgress();
        List<Strike> strikes = draw(random, leader);
        silence.begin();
        int next = endure(strikes, faults, members, lasting(random), silence);
        System.out.printf(
            "%d: %s while member %d led: silent for %d ms, then member %d led; %d acknowledged%n",
            round, strikes, leader, silence.note(), next, ledger.size());
      }
      members.finish();
      System.out.println(silence);
      compare(links, ledger);
    }
    histories.check();
    assertThat(ledger.size()).isGreaterThan(ROUNDS * 20);
  }

  /** Chooses one fault, usually of the leader, or two faults that leave a majority. */
  private static List<Strike> draw(Random random, int leader) {
    List<Fault> faults = List.of(Fault.values());
    Fault fault = faults.get(random.nextInt(faults.size()));
    int other = (leader + 1 + random.nextInt(MEMBERS - 1)) % MEMBERS;
    int member = random.nextInt(3) > 0 ? leader : other;
    Strike first = new Strike(fault, member);
    return switch (random.nextInt(8)) {
      case 0 -> List.of(new Strike(Fault.FULL_DISK, member), first).stream().distinct().toList();
      case 1 -> List.of(new Strike(Fault.SLOW_SYNCS, (member + 1) % MEMBERS), first);
      default -> List.of(first);
    };
  }

  private static Duration lasting(Random random) {
    int ms = random.nextInt(MAX_MS);
    return Duration.ofMillis(random.nextInt(LONG_ONES) == 0 ? 20L * ms : ms);
  }

  /**
   * Injects the faults, and waits for the other members to make progress where they can. Returns
   * the leader afterwards.
   */
  private static int endure(
      List<Strike> strikes,
      MemberFaults faults,
      KilledMembers members,
      Duration time,
      WriteOutageRecorder silence)
      throws Exception {
    for (Strike strike : strikes) {
      faults.begin(strike);
    }
    boolean possible = strikes.stream().noneMatch(strike -> strike.fault() == Fault.NO_NETWORK);
    if (possible) {
      int _ = members.awaitProgress(MemberFaults.silenced(strikes));
    }
    TimeUnit.MILLISECONDS.sleep(time.toMillis() + (possible ? 0 : STEP_DOWN_MS));
    if (!possible) {
      silence.begin(); // No member could make progress until now.
    }
    for (Strike strike : strikes.reversed()) {
      faults.end(strike);
    }
    return members.awaitProgress();
  }

  private void compare(MemberLinks links, KillLedger ledger) {
    List<ReplicaStore> stores = new ArrayList<>();
    try {
      for (int member = 0; member < MEMBERS; member++) {
        StorageSettings settings = MemberMain.settings(folder, member, links.addresses()).store();
        stores.add(ReplicaStore.open(settings, StorageContext.system()));
      }
      ReplicaComparison.check(stores);
      ledger.check(stores.getFirst().reads());
    } finally {
      stores.forEach(ReplicaStore::close);
    }
  }
}
