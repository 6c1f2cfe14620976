package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs three relays on one thread, with seeded faults: late requests, lost responses of brokers and
 * of the database, pauses between any two statements, kills, outages, rejections and resizes. With
 * an even seed, the relays keep their batches, and the brokers also go back in time.
 */
class RelaySimulationTest {
  private static final long SEED = Long.getLong("escrowmq.seed", 1);

  @Test
  void everyCommittedRowArrivesOnceAndInOrder() throws Exception {
    simulate(SEED, 6);
  }

  @Test
  void aBatchWhoseRowsAreStillInTheOutboxIsNotReportedAsLostForGood() throws Exception {
    simulate(4206, 1);
  }

  @Test
  @Tag("campaign")
  void manySeeds() throws Exception {
    simulate(Long.getLong("escrowmq.seed", new Random().nextInt()), 200);
  }

  private static void simulate(long firstSeed, int runs) throws Exception {
    System.out.println("escrowmq.seed=" + firstSeed);
    for (long seed = firstSeed; seed < firstSeed + runs; seed++) {
      try (TestDatabase database = TestDatabase.h2("Regular", DatabaseVendor.H2)) {
        new Run(seed, database).check();
      }
    }
  }

  private static final class Run {
    private static final List<String> ALL_BROKERS = List.of("a", "b", "c");

    private final long seed;
    private final Random random;
    private final TestDatabase database;
    private final FakeBrokers brokers = new FakeBrokers();
    private final List<Runnable> inTransit = new ArrayList<>();
    private final List<SteppedRelay> relays = new ArrayList<>();
    private final List<Connection> writers = new ArrayList<>();
    private final Map<Integer, String> uncommitted = new HashMap<>();
    private final List<String> committed = new ArrayList<>();
    private final OutboxAdmin operator;
    private boolean faults = true;
    private int pauses;
    private int messages;

    Run(long seed, TestDatabase database) throws SQLException {
      this.seed = seed;
      this.random = new Random(seed);
      this.database = database;
      if (keepsSent()) {
        database.createSentTable();
      }
      this.operator = new SteppedRelay(database, brokers).admin;
      brokers.names = seed % 3 == 0 ? ALL_BROKERS : List.of("a");
      brokers.network = inTransit::add;
      brokers.losesResponse = () -> fault(6);
      for (int index = 0; index < 3; index++) {
        relays.add(newRelay());
        writers.add(database.begin());
        writers.add(database.begin());
      }
    }

    void check() throws Exception {
      events(600);
      Runnable restore = brokers.backup();
      for (int rewinds = 0; rewinds < 2; rewinds++) {
        events(400);
        if (keepsSent()) {
          // No request outlasts a restore.
          while (!inTransit.isEmpty()) {
            deliver();
          }
          restore.run();
        }
      }
      if (keepsSent()) {
        drain();
        faults = true;
      }
      for (int resizes = 0; resizes < 10; resizes++) {
        if (Math.floorMod(seed, 3) != 2) {
          List<String> moved = new ArrayList<>(ALL_BROKERS);
          Collections.shuffle(moved, random);
          brokers.names = moved;
          int nextLayout = brokers.layout + 1;
          brokers.layout = nextLayout;
        }
        events(100);
      }
      drain();
      assertThat(brokers.losses)
          .as("seed %s", seed)
          .allMatch(it -> keepsSent() && it.kind() == LossKind.BROKER_REPLAYED);
      assertThat(operator.count()).as("seed %s", seed).isEqualTo(OutboxAdmin.Counts.NONE);
      assertThat(brokers.bodies())
          .as("seed %s", seed)
          .isNotEmpty()
          .containsExactlyInAnyOrderElementsOf(committed);
      assertThat(brokers.positionCount())
          .as("sources, seed %s", seed)
          .isEqualTo(brokers.names.size());

      assertThat(byKey(brokers.bodies())).as("seed %s", seed).isEqualTo(byKey(committed));
    }

    private boolean keepsSent() {
      return seed % 2 == 0;
    }

    private void drain() throws SQLException {
      faults = false;
      repair();
      for (int tick = 0; tick < 300; tick++) {
        relays.forEach(relay -> relay.step(100));
        while (!inTransit.isEmpty()) {
          deliver();
        }
        if (tick % 50 == 0) {
          repair();
        }
      }
    }

    private static Map<Character, List<String>> byKey(List<String> bodies) {
      return bodies.stream().collect(Collectors.groupingBy(body -> body.charAt(0)));
    }

    private boolean fault(int oneIn) {
      return faults && random.nextInt(oneIn) == 0;
    }

    private SteppedRelay newRelay() {
      return new SteppedRelay(
          database.pool(this::executeWithFaults),
          keepsSent() ? OutboxTable.create().keepingSent(Duration.ofDays(1)) : OutboxTable.create(),
          brokers);
    }

    private Object executeWithFaults(Callable<Object> statement) throws Exception {
      disturb();
      Object result = statement.call();
      disturb();
      return result;
    }

    private void disturb() throws SQLException {
      if (fault(200) && pauses++ < 10) {
        events(random.nextInt(600));
      }
      if (fault(300)) {
        throw new SQLException("connection lost");
      }
    }

    private void events(int count) throws SQLException {
      for (int event = 0; event < count; event++) {
        int choice = random.nextInt(100);
        if (choice < 45) {
          relays.get(random.nextInt(3)).step(random.nextInt(200));
        } else if (choice < 85) {
          deliver();
        } else if (choice < 98) {
          write(random.nextInt(writers.size()));
        } else {
          changeFaults();
        }
      }
    }

    private void deliver() {
      // The oldest request is often overtaken for a long time.
      int first = faults && inTransit.size() > 1 && !fault(10) ? 1 : 0;
      if (!inTransit.isEmpty()) {
        inTransit.remove(random.nextInt(first, inTransit.size())).run();
      }
    }

    /** Each key has one open transaction at a time, as if the transactions locked an account. */
    private void write(int key) throws SQLException {
      Connection writer = writers.get(key);
      String open = uncommitted.remove(key);
      if (open == null) {
        String body = key + "-" + messages++;
        OutboxTable.create().send(writer, Outgoing.to("t" + key % 2, body).orderedBy("" + key));
        uncommitted.put(key, body);
        if (fault(15)) {
          brokers.refusedBodies.add(body);
        }
      } else if (fault(8)) {
        writer.rollback();
      } else {
        writer.commit();
        committed.add(open);
        relays.get(random.nextInt(3)).machine.wake();
      }
    }

    private void changeFaults() throws SQLException {
      String topic = "t" + random.nextInt(2);
      switch (random.nextInt(10)) {
        case 0 -> relays.set(random.nextInt(3), newRelay());
        case 1 -> brokers.down.add(ALL_BROKERS.get(random.nextInt(3)));
        case 2 -> brokers.missingTopics.add(topic);
        case 3 -> brokers.unavailableTopics.add(topic);
        case 4 -> brokers.throttledTopics.add(topic);
        case 5 -> operator.resolve(null, RowStates.RESEND);
        case 6 -> brokers.missingTopics.clear();
        default -> repair();
      }
    }

    private void repair() throws SQLException {
      List.of(
              brokers.down,
              brokers.missingTopics,
              brokers.unavailableTopics,
              brokers.throttledTopics,
              brokers.refusedBodies)
          .forEach(Set::clear);
      operator.resolve(null, RowStates.RESEND);
    }
  }
}
