package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Ages by time that was seen to pass, over stores that are opened by right and wrong clocks. */
final class RetentionClockTest {

  private static final Duration DAY = Duration.ofDays(1);
  private static final Duration KEPT = DAY.multipliedBy(3);

  private final ManualTimeSource time = new ManualTimeSource();
  private final InMemoryStorage storage =
      InMemoryStorage.openInline(
          StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
  private RetentionClock clock = open();

  @AfterEach
  void close() {
    storage.close();
  }

  @Test
  void regularTimeMakesThingsOld() {
    long writtenMs = write();
    pass(KEPT.minusMinutes(1));
    assertThat(isOld(writtenMs)).isFalse();
    pass(Duration.ofMinutes(2));
    assertThat(isOld(writtenMs)).isTrue();
    assertThat(isOld(write())).isFalse();
  }

  @Test
  void clocksThatAreAheadAtTwoStartsMakeNothingOld() {
    long writtenMs = write();
    pass(DAY);
    for (int start = 0; start < 2; start++) {
      clock = open();
      time.stepWallTo(time.nowMs() + DAY.multipliedBy(10).toMillis());
      clock = open();
      assertThat(isOld(writtenMs)).isFalse();
      write();
      pass(Duration.ofHours(1));
      assertThat(isOld(writtenMs)).isFalse();
    }
    pass(DAY.multipliedBy(2));
    assertThat(isOld(writtenMs)).as("three days were seen").isTrue();
  }

  @Test
  void aJumpOfTheClockIsAWarningButAStartAfterALongStopIsNone() {
    Logger logger = (Logger) LoggerFactory.getLogger(RetentionClock.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      pass(DAY);
      clock = open();
      time.stepWallTo(time.nowMs() + DAY.toMillis());
      pass(DAY);
      assertThat(log.list).noneMatch(event -> event.getLevel().equals(Level.WARN));

      time.stepWallTo(time.nowMs() + DAY.toMillis());
      pass(DAY);
      assertThat(log.list).filteredOn(event -> event.getLevel().equals(Level.WARN)).hasSize(1);
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  void aClockThatWasBehindAndIsPutRightMakesNothingOld() {
    time.stepWallTo(0);
    clock = open();
    pass(DAY);
    long writtenMs = write();
    time.stepWallTo(ManualTimeSource.START_MS);
    pass(DAY);
    assertThat(isOld(writtenMs)).isFalse();
    pass(DAY.multipliedBy(2).plusMinutes(2));
    assertThat(isOld(writtenMs)).isTrue();
  }

  @Test
  void whatIsWrittenWhileTheStoreIsAheadOfTheClockStaysLongEnough() {
    time.stepWallTo(ManualTimeSource.START_MS + DAY.multipliedBy(5).toMillis());
    write();
    time.stepWallTo(ManualTimeSource.START_MS);
    pass(DAY.multipliedBy(4));
    long writtenMs = write();
    pass(KEPT.minusHours(1));
    assertThat(isOld(writtenMs)).isFalse();
  }

  @Test
  void aServerThatTakesOverGoesOnWithWhatTheOtherSaw() {
    long writtenMs = write();
    pass(DAY.multipliedBy(2));
    RetentionClock other = open();
    clock.pause();
    pass(other, DAY.minusHours(1));
    assertThat(writtenMs).isGreaterThanOrEqualTo(other.storedBefore(KEPT));
    assertThat(isOld(writtenMs)).as("time is not counted twice").isFalse();
    pass(other, Duration.ofHours(2));
    assertThat(writtenMs).isLessThan(other.storedBefore(KEPT));
  }

  @Test
  void aTakeoverDelaysOnlyWritesBetweenTheLastTwoRunsByAtMostOneInterval() {
    RetentionClock follower = open();
    long earlierMs = write();
    pass(DAY);
    long laterMs = write();
    time.advance(Duration.ofMinutes(1));
    clock.persist();
    clock = follower;
    clock.pause();

    pass(KEPT.minus(DAY).minusSeconds(59));
    assertThat(isOld(earlierMs)).as("one second beyond the retention").isTrue();
    pass(DAY);
    assertThat(isOld(laterMs)).as("one second beyond the retention").isFalse();
    pass(Duration.ofMinutes(1));
    assertThat(isOld(laterMs)).isTrue();
  }

  @Test
  void manyRestartsAreRememberedInLittleRoom() {
    long writtenMs = write();
    for (int i = 0; i < 1_000; i++) {
      pass(Duration.ofMinutes(4));
      time.stepWallTo(time.nowMs() + Duration.ofHours(1).toMillis());
      clock = open();
    }
    assertThat(isOld(writtenMs)).as("2.8 days were seen").isFalse();
    pass(DAY);
    assertThat(isOld(writtenMs)).isTrue();
    assertThat(storage.tables().scan(RetentionClock.TABLE, Bytes.EMPTY, Optional.empty(), 10))
        .singleElement()
        .satisfies(row -> assertThat(row.value().size()).isLessThan(5_000));
  }

  private RetentionClock open() {
    long lastMs = storage.tables().names().isEmpty() ? 0 : write();
    return new RetentionClock(time, lastMs, storage.tables(), storage::write);
  }

  /** As servers do: with a look from time to time. */
  private void pass(Duration duration) {
    pass(clock, duration);
  }

  private void pass(RetentionClock running, Duration duration) {
    running.persist();
    time.advance(duration.dividedBy(2));
    running.persist();
    time.advance(duration.dividedBy(2));
    running.persist();
  }

  private long write() {
    Mutation put = new Mutation.Put("t", Bytes.utf8("k"), Bytes.utf8("v"));
    return StorageContract.await(storage.write(WriteBatch.of(put))).storeTimeMs();
  }

  private boolean isOld(long writtenMs) {
    return writtenMs < clock.storedBefore(KEPT);
  }
}
