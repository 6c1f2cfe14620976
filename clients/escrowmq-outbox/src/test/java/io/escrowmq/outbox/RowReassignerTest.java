package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.Outgoing;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each test begins with a row that an earlier epoch has assigned to the failing broker b, by the
 * second layout. A restore then gives the row's key to the broker a.
 */
class RowReassignerTest {
  private final FakeBrokers brokers = new FakeBrokers();
  private TestDatabase database;

  @BeforeEach
  void assignARow() throws Exception {
    database = TestDatabase.h2("Regular", DatabaseVendor.H2);
    brokers.names = List.of("a", "b");
    brokers.layout = 2;
    brokers.down.add("b");
    database.send(OutboxContract.keyed("1", "first"));
    SteppedRelay earlier = new SteppedRelay(database, brokers);
    earlier.run(1_000);
    earlier.machine.resign();
    brokers.names = List.of("b", "a");
    brokers.layout = 1;
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  /** An earlier release reads only the state, whose text is unchanged. */
  @Test
  void theLayoutIsStoredBesideTheState() throws SQLException {
    assertThat(database.column("select concat(state, ', ', reason) from escrow_outbox"))
        .containsExactly("broker:b, layout 2 fe2");
  }

  @Test
  void onlyItsTopicWaitsForAListedBrokerThatIsGone() throws Exception {
    SteppedRelay relay = commitSecondAndStart();
    database.send(Outgoing.to("other", "passes").orderedBy("1"));
    relay.run(2_000);
    assertThat(brokers.bodies()).containsExactly("passes");

    brokers.down.clear();
    relay.run(2_000);
    assertThat(brokers.bodiesAt("a")).containsExactly("passes", "first", "second");
    assertThat(relay.machine.problem()).isNull();
  }

  @Test
  void theRowIsNotOvertakenIfTheFirstRouteLookupFails() throws Exception {
    brokers.unavailableTopics.add("t");
    SteppedRelay relay = commitSecondAndStart();
    brokers.unavailableTopics.clear();
    relay.run(2_000);
    assertInOrder(relay);
  }

  @Test
  void theRowIsNotOvertakenIfAnotherLayoutHasTheSameVersion() throws Exception {
    brokers.layout = 2;
    assertInOrder(commitSecondAndStart());
  }

  /** A relay of 1.1.0 sets the column reason to null whenever it assigns a row. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRowThatAnEarlierReleaseHasAssignedIsNotOvertaken(boolean alsoTheLaterRow) throws Exception {
    database.send(OutboxContract.keyed("1", "second"));
    if (alsoTheLaterRow) {
      database.execute("update escrow_outbox set state = 'broker:a' where state = 'new'");
    }
    database.execute("update escrow_outbox set reason = null");
    SteppedRelay relay = new SteppedRelay(database, brokers);
    relay.run(2_000);
    assertInOrder(relay);
  }

  private SteppedRelay commitSecondAndStart() throws Exception {
    database.send(OutboxContract.keyed("1", "second"));
    SteppedRelay relay = new SteppedRelay(database, brokers);
    relay.run(2_000);
    return relay;
  }

  private void assertInOrder(SteppedRelay relay) throws InterruptedException {
    assertThat(brokers.bodies()).isEmpty();
    brokers.down.clear();
    relay.run(2_000);
    assertThat(brokers.bodiesAt("a")).containsExactly("first", "second");
  }
}
