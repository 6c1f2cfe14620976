package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import io.escrowmq.spi.storage.testkit.contract.StoreImage.Change;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies how an engine that manages its own files handles damaged log files. A record that was
 * being written at a power loss must be dropped without an error, whatever remains of that record.
 * Damage to acknowledged data either causes {@link StorageException.Corrupt} (on opening, reading
 * or verification) or has no effect: it never yields wrong data or a silent gap. {@code
 * escrowmq.torn.samples} sets the number of positions tried for each kind of damage (25 by
 * default). Without that property, {@code -Descrowmq.campaign=true} tries every position and every
 * bit, which opens the store about 40 times for each byte of a record. {@code
 * -Descrowmq.torn.slice=2/3} tries the second of every three positions, so that three runs can
 * share the work.
 */
@Tag("torn-writes")
public abstract class TornWriteContract extends StorageContract {

  private static final boolean EXHAUSTIVE =
      Boolean.getBoolean("escrowmq.campaign")
          && Integer.getInteger("escrowmq.torn.samples") == null;
  private static final String SLICE = System.getProperty("escrowmq.torn.slice", "1/1");
  private static final int SAMPLES = Integer.getInteger("escrowmq.torn.samples", 25);
  private static final int RECORDS = 8;
  private static final int EDGE = 6;

  private final Random random = new Random(Seeds.seed("TornWriteContract"));
  private int images;

  /**
   * The expected contents of a damaged store: the number of acknowledged batches, and the batches
   * that may be missing, because their damage cannot be told apart from an interrupted write.
   */
  private record Expectation(int count, List<Integer> mayBeLost) {}

  @Test
  void aTornTailIsCut() throws IOException {
    assumeTrue(ownsFiles(), "the engine has no log files");
    write(0, RECORDS);
    StoreImage before = image();
    write(RECORDS, RECORDS + 1);
    StoreImage after = image();
    Change record = before.changeTo(after);
    fixture().close();
    byte[] old = before.logs().getOrDefault(record.file(), new byte[0]);
    boolean appends = old.length <= record.from();

    for (int cut : positions(record)) {
      for (Tail tail : Tail.values()) {
        Path damaged = before.restoreTo(scratch("damaged"));
        tail.damage(damaged, record, old, cut, random);
        String what = tail + " after " + cut + " bytes of " + record;
        openTorn(damaged, what, tail == Tail.ENDS && !appends);
      }
    }
  }

  @Test
  void damageToAcknowledgedDataIsNeverServed() throws IOException {
    assumeTrue(ownsFiles(), "the engine has no log files");
    List<Change> records = new ArrayList<>();
    for (int number = 0; number < RECORDS; number++) {
      if (number == RECORDS / 2) {
        storage().maintenance().checkpoint();
      }
      StoreImage before = image();
      write(number, number + 1);
      if (number == 1 || number == RECORDS - 2) {
        records.add(before.changeTo(image()));
      }
    }
    StoreImage acknowledged = image();
    fixture().close();
    for (Change record : records) {
      for (int position : positions(record)) {
        flip(acknowledged, record, position, new Expectation(RECORDS, List.of()));
      }
    }
  }

  @Test
  void damageToTheLastRecordIsNeverServed() throws IOException {
    assumeTrue(ownsFiles(), "the engine has no log files");
    write(0, RECORDS);
    StoreImage before = image();
    write(RECORDS, RECORDS + 1);
    StoreImage acknowledged = image();
    Change record = before.changeTo(acknowledged);
    fixture().close();
    for (int position : positions(record)) {
      flip(acknowledged, record, position, new Expectation(RECORDS + 1, List.of(RECORDS)));
    }
  }

  @Test
  void damageAfterACleanCloseIsNoticed() throws IOException {
    assumeTrue(ownsFiles(), "the engine has no log files");
    write(0, RECORDS);
    StoreImage before = image();
    write(RECORDS, RECORDS + 1);
    Change record = before.changeTo(image());
    fixture().close();
    StoreImage closed = image();
    Expectation everything = new Expectation(RECORDS + 1, List.of());
    for (int position : positions(record)) {
      flip(closed, record, position, everything);
      Path damaged = closed.restoreTo(scratch("damaged"));
      overwrite(damaged, record, position, new byte[record.length() - position]);
      openDamaged(damaged, "zeros from " + position + " of " + record, everything);
    }
  }

  /** The content of the unwritten remainder of a partially written record. */
  private enum Tail {
    /** The previous content, for example preallocated zeros. */
    UNCHANGED,
    /** Arbitrary bytes left by the device. */
    GARBAGE,
    /** There is no remainder: the file is truncated after the written part. */
    ENDS;

    void damage(Path store, Change record, byte[] old, int cut, Random random) throws IOException {
      byte[] rest = new byte[record.length() - cut];
      if (this == GARBAGE) {
        random.nextBytes(rest);
      }
      try (RandomAccessFile file = open(store, record)) {
        long length = file.length();
        file.seek(record.from());
        file.write(record.content().toArray(), 0, cut);
        if (this == GARBAGE) {
          file.write(rest);
        } else if (this == ENDS) {
          file.setLength(record.from() + cut);
        } else if (length <= record.from()) {
          file.setLength(Math.max(old.length, record.from() + cut));
        }
      }
    }
  }

  private void openTorn(Path damaged, String what, boolean mayRefuse) {
    try (StorageFixture torn = new StorageFixture(engine(), damaged)) {
      NumberedBatches.Findings findings = NumberedBatches.inspect(torn.open(), RECORDS + 1);
      assertThat(findings.corrupt()).as(what).isEmpty();
      assertThat(findings.whole()).as(what).containsAll(numbers(RECORDS));
      int next = findings.whole().size();
      await(torn.storage().write(NumberedBatches.batch(next)));
      torn.storage().maintenance().verify();
      assertThat(NumberedBatches.inspect(torn.reopen(), next + 1).whole())
          .as("%s, after a further write and a restart", what)
          .containsAll(numbers(next + 1));
    } catch (StorageException.Corrupt refused) {
      if (!mayRefuse) {
        throw new AssertionError(what + ": a torn tail was refused: " + refused, refused);
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(what + ": " + e, e);
    }
  }

  private void flip(StoreImage image, Change record, int position, Expectation expected)
      throws IOException {
    List<Integer> bits = EXHAUSTIVE ? numbers(8) : List.of(random.nextInt(8));
    for (int bit : bits) {
      Path damaged = image.restoreTo(scratch("damaged"));
      byte flipped = (byte) (record.content().toArray()[position] ^ (1 << bit));
      overwrite(damaged, record, position, new byte[] {flipped});
      openDamaged(damaged, "bit " + bit + " at " + position + " of " + record, expected);
    }
  }

  /**
   * Verifies that the store returns correct data or reports corruption. Only the batches in {@code
   * Expectation.mayBeLost} may be missing without an error.
   */
  private void openDamaged(Path damaged, String what, Expectation expected) {
    try (StorageFixture reopened = new StorageFixture(engine(), damaged)) {
      Storage storage = openUnlessCorrupt(reopened);
      if (storage == null) {
        return;
      }
      NumberedBatches.Findings findings = NumberedBatches.inspect(storage, expected.count());
      TreeSet<Integer> gaps = new TreeSet<>(findings.missing());
      gaps.removeAll(expected.mayBeLost());
      assertThat(gaps).as("acknowledged batches that are missing without an error").isEmpty();
      if (!findings.corrupt().isEmpty()) {
        assertThat(verifies(storage)).as("verification succeeds despite corrupt data").isFalse();
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(what + ": " + e, e);
    }
  }

  private static @Nullable Storage openUnlessCorrupt(StorageFixture fixture) {
    try {
      return fixture.open();
    } catch (StorageException.Corrupt noticed) {
      assertThat(noticed.getMessage()).isNotBlank();
      return null;
    }
  }

  private static boolean verifies(Storage storage) {
    try {
      storage.maintenance().verify();
      return true;
    } catch (StorageException.Corrupt noticed) {
      return false;
    }
  }

  private boolean ownsFiles() {
    return !engine().logFiles(fixture().directory()).isEmpty();
  }

  private void write(int from, int to) {
    for (int number = from; number < to; number++) {
      assertThat(await(storage().write(NumberedBatches.batch(number))).outcome(0).queueOffset())
          .isEqualTo(number);
    }
  }

  private StoreImage image() throws IOException {
    return StoreImage.take(engine(), fixture().directory(), scratch("image-" + images++));
  }

  private List<Integer> positions(Change record) {
    TreeSet<Integer> positions = new TreeSet<>();
    int length = record.length();
    if (EXHAUSTIVE || length <= SAMPLES) {
      positions.addAll(numbers(length));
    } else {
      positions.addAll(numbers(EDGE));
      for (int i = 1; i <= EDGE; i++) {
        positions.add(length - i);
      }
      while (positions.size() < SAMPLES) {
        positions.add(random.nextInt(length));
      }
    }
    return slice(List.copyOf(positions), SLICE);
  }

  static List<Integer> slice(List<Integer> positions, String slice) {
    String rule = "escrowmq.torn.slice must be N/COUNT, with N from 1 to COUNT";
    assertThat(slice).as(rule).matches("\\d{1,9}/\\d{1,9}");
    String[] terms = slice.split("/", -1);
    int number = Integer.parseInt(terms[0]);
    int count = Integer.parseInt(terms[1]);
    assertThat(number).as(rule).isPositive().isLessThanOrEqualTo(count);
    return numbers(positions.size()).stream()
        .filter(index -> index % count == number - 1)
        .map(positions::get)
        .toList();
  }

  private static List<Integer> numbers(int count) {
    return java.util.stream.IntStream.range(0, count).boxed().toList();
  }

  private static void overwrite(Path store, Change record, int position, byte[] bytes)
      throws IOException {
    try (RandomAccessFile file = open(store, record)) {
      file.seek((long) record.from() + position);
      file.write(bytes);
    }
  }

  private static RandomAccessFile open(Path store, Change record) throws IOException {
    return new RandomAccessFile(store.resolve(record.file()).toFile(), "rw");
  }
}
