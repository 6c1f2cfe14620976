package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.Check;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.CommittedRow;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.Result;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The broker's rules for the databases of receivers that use the SQL routines. */
final class VerifiedDatabasesTest {

  private static final String GROUP = "credits";

  @AutoClose
  private final RestorableBroker site = new RestorableBroker("site", BrokerSettings.DEFAULT, "t");

  private final Database database = new Database("a");

  /** Follows the rules of {@code escrow_verify}. */
  private record Database(String id, Set<String> rows, Map<String, Long> marks) {

    Database(String id) {
      this(id, new HashSet<>(), new HashMap<>());
    }

    Database backup() {
      return new Database(id, new HashSet<>(rows), new HashMap<>(marks));
    }

    Result run(Check check) {
      long found = marks.getOrDefault(check.key(), 0L);
      long missing = check.rows().stream().filter(it -> !rows.contains(it)).count();
      if (missing == 0 && found >= check.previous()) {
        marks.merge(check.key(), check.next(), Math::max);
      }
      return new Result(check.key(), check.next(), found, missing);
    }
  }

  @BeforeEach
  void processAMessage() {
    createGroup();
    process(database, "1");
    verify(database);
  }

  @Test
  void theLossOfVerifiedRowsPausesTheGroupOnceWithoutANewMessage() {
    Database backup = database.backup();
    process(database, "2");
    verify(database);
    site.restart();

    verify(backup);

    assertPaused();
    BrokerAdmin.of(site.broker).groups().setPaused(GROUP, false);
    process(backup, "2");
    verify(backup);
    site.restart();
    verify(backup);
    assertThat(isPaused()).isFalse();
    assertThat(events()).hasSize(1);
  }

  @Test
  void laterMessagesAndARestartDoNotHideTheLossOfAnUnverifiedRow() {
    Database backup = database.backup();
    process(database, "2");
    process(backup, "3");
    site.restart();

    verify(backup);

    assertPaused();
  }

  @Test
  void anInstanceWithAnEarlierCheckDoesNotHideALoss() {
    process(database, "2");
    Check earlier = exchange(database);
    verify(database);
    Database backup = database.backup();
    process(database, "3");
    verify(database);

    exchange(backup, backup.run(earlier));
    verify(backup);

    assertPaused();
  }

  @Test
  void aRowThatIsAcknowledgedDuringACheckWaitsForTheNext() {
    process(database, "2");
    Result result = database.run(exchange(database));
    process(database, "3");
    exchange(database);

    assertThat(exchange(database, result).rows()).containsExactly("3");
    assertThat(exchange(database, result).rows()).containsExactly("3");
    assertUndisturbed();
  }

  @Test
  void verifiedRowsMayBeCleaned() {
    site.time.advance(Duration.ofDays(30));
    database.rows().clear();
    site.restart();

    verify(database);

    assertUndisturbed();
  }

  @Test
  void anOldUnverifiedRowThatIsMissingIsReportedWithoutAPause() {
    process(database, "2");
    site.time.advance(Duration.ofDays(5));
    database.rows().clear();

    verify(database);
    verify(database);

    assertOnlyReported("cleaning may have deleted");
  }

  @Test
  void aSecondDatabaseMayBeAddedAndEitherMayBeDown() {
    Database second = new Database("b");
    process(second, "2");
    verify(second);
    verify(database);
    site.restart();

    for (Database running : List.of(second, database)) {
      site.time.advance(Duration.ofHours(1));
      verify(running);
    }

    assertUndisturbed();
  }

  @Test
  void aDatabaseWithoutItsIdIsReportedWithoutAPause() {
    Database emptied = new Database("b");
    verify(emptied);
    assertUndisturbed();

    site.time.advance(Duration.ofMinutes(1));
    verify(emptied);
    site.restart();
    verify(emptied);

    assertOnlyReported("has replaced");
  }

  @Test
  void aWipedOrRestoredBrokerAcceptsTheDatabase() {
    Storage backup = site.backup();
    process(database, "2");
    verify(database);
    site.restore(backup);
    verify(database);
    assertThat(isPaused()).isFalse();

    site.wipe();
    assertThat(services().verify(GROUP, database.id(), List.of())).isEmpty();
    createGroup();
    process(database, "3");
    verify(database);
    assertUndisturbed();
  }

  @Test
  void aRecreatedGroupExpectsNothing() {
    Database backup = database.backup();
    process(database, "2");
    site.broker.operations().groups().delete(GROUP, true);
    createGroup();

    verify(backup);
    site.restart();
    verify(backup);

    assertUndisturbed();
  }

  @Test
  void aReceiverThatNeverVerifiesIsReportedAndCannotFillTheStore() {
    services().expect(GROUP, Collections.nCopies(100_000, new CommittedRow("a", "1")));
    process(database, "2");
    process(database, "3");

    assertThat(exchange(database).rows()).hasSize(100_000);
    assertOnlyReported("without calling escrow_verify");
  }

  private void createGroup() {
    BrokerAdmin.of(site.broker).groups().ensureExists(GROUP);
  }

  private VerificationServices services() {
    return site.broker.offsets().verification();
  }

  private void process(Database in, String row) {
    site.time.advanceMs(10);
    in.rows().add(row);
    services().expect(GROUP, List.of(new CommittedRow(in.id(), row)));
  }

  private Check exchange(Database of, Result... results) {
    site.time.advanceMs(10);
    return services().verify(GROUP, of.id(), List.of(results)).orElseThrow();
  }

  private void verify(Database of) {
    exchange(of, of.run(exchange(of)));
  }

  private void assertPaused() {
    assertThat(isPaused()).isTrue();
    assertReported("the group is paused");
  }

  private void assertOnlyReported(String reason) {
    assertThat(isPaused()).isFalse();
    assertReported(reason);
  }

  private void assertReported(String reason) {
    assertThat(events())
        .map(RecoveryEvent::state)
        .containsExactly(RecoveryEvent.State.NEEDS_ATTENTION);
    assertThat(events().getFirst().unrepaired())
        .map(UnrepairedPeriod::reason)
        .singleElement()
        .asString()
        .contains(reason);
  }

  private void assertUndisturbed() {
    assertThat(isPaused()).isFalse();
    assertThat(events()).isEmpty();
  }

  private boolean isPaused() {
    return BrokerAdmin.of(site.broker).groups().status(GROUP).pausedAt().isPresent();
  }

  private List<RecoveryEvent> events() {
    return site.broker.recovery().events().list();
  }
}
