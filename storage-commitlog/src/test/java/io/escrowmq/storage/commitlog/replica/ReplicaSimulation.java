package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.commitlog.replica.ReplicaFixture.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/** One random simulation of three members, with the reported outcome of each write. */
final class ReplicaSimulation implements AutoCloseable {

  private static final int MEMBERS = 3;
  private static final int STEPS = 30;

  private final Random random;
  private final List<FaultyDisk> disks = new ArrayList<>();
  private final ReplicaGroupFixture group;
  private final RandomWorkload work;
  private final ConcurrentLinkedQueue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Integer> refused = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unanswered = new AtomicInteger();
  private int written;

  ReplicaSimulation(Path directory, long seed) {
    random = new Random(seed);
    work = new RandomWorkload(seed);
    for (int i = 0; i < MEMBERS; i++) {
      disks.add(new FaultyDisk(seed + i));
    }
    group = new ReplicaGroupFixture(directory, List.<Disk>copyOf(disks));
  }

  /** Runs the simulation, and compares the reported outcomes with the stored data. */
  void run() throws IOException {
    for (int step = 0; step < STEPS; step++) {
      write(1 + random.nextInt(30));
      happen(random.nextInt(10));
      group.time().advanceMs(random.nextInt(1_000));
    }
    for (int i = 0; i < MEMBERS; i++) {
      group.member(i).expectNothing();
    }
    group.elect(random.nextInt(MEMBERS));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          group.time().advanceMs(1_000);
          return unanswered.get() == 0;
        });
    group.compare();
    Map<Integer, Integer> found = found(group.storage());
    assertThat(found.values()).as("copies of a message").allMatch(copies -> copies == 1);
    assertThat(found.keySet()).as("acknowledged").containsAll(acknowledged);
    assertThat(found.keySet()).as("nothing happened").doesNotContainAnyElementsOf(refused);
    assertThat(acknowledged).isNotEmpty();
  }

  private void happen(int event) throws IOException {
    int member = random.nextInt(MEMBERS);
    switch (event) {
      case 0, 1, 2 -> group.elect(member);
      case 3 -> group.leader().expect(Fault.REFUSED);
      case 4 -> group.leader().expect(Fault.LOST_SILENTLY);
      case 5 -> group.leader().expect(Fault.NONE, Fault.AGREED_SILENTLY);
      case 6 -> {
        group.restart(member);
        group.elect(random.nextInt(MEMBERS));
      }
      case 7 -> {
        disks.get(member).cutPower();
        group.member(member).close();
        disks.get(member).restorePower();
        group.reopen(member);
        group.elect(random.nextInt(MEMBERS));
      }
      case 8 -> {
        var _ = group.member(member).store().checkpoint();
      }
      default -> group.member(member).catchUp();
    }
  }

  private void write(int batches) {
    Storage storage = group.storage();
    for (int i = 0; i < batches; i++) {
      int number = written++;
      unanswered.incrementAndGet();
      WriteBatch batch =
          WriteBatch.builder()
              .add(new Mutation.Append(RandomWorkload.NUMBERED, message(number)))
              .add(RandomWorkload.put("last", "" + number))
              .build();
      var _ =
          storage
              .write(batch)
              .whenComplete((receipt, failure) -> {
                if (failure == null) {
                  acknowledged.add(number);
                } else if (!(failure instanceof StorageException.Unavailable)) {
                  refused.add(number);
                }
                unanswered.decrementAndGet();
              });
      var _ = storage.write(work.next());
    }
  }

  private static Message message(int number) {
    return SampleMessages.message(RandomWorkload.NUMBERED, "" + number);
  }

  /** Returns how often each message is stored. */
  private static Map<Integer, Integer> found(StoreReads store) {
    Map<Integer, Integer> found = new HashMap<>();
    long max = store.log().bounds(RandomWorkload.NUMBERED).max();
    for (long offset = 0; offset < max; ) {
      List<Message> messages =
          store
              .log()
              .read(RandomWorkload.NUMBERED, offset, new ReadLimits(256, 1 << 20))
              .messages();
      for (Message message : messages) {
        found.merge(Integer.parseInt(SampleMessages.textOf(message)), 1, Integer::sum);
      }
      offset += messages.size();
    }
    return found;
  }

  @Override
  public void close() {
    group.close();
  }
}
