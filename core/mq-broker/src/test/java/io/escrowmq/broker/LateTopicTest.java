package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskRow;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The topic for late events, on a broker that has users and creates no topics automatically. */
final class LateTopicTest {

  private static final String ID = "0123abcd";
  private static final Plan PLAN =
      new Plan(List.of("orders"), List.of("sums", "revenue-late"), List.of(), "", "");

  @AutoClose
  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT
              .withTopics(BrokerSettings.Topics.DEFAULT.withAutoCreate(false))
              .withSecurity(
                  new SecuritySettings(true, Optional.of(user("admin", User.Type.SUPER)))));

  private final FakeConnection connection = new FakeConnection("instance");

  private static User user(String name, User.Type type) {
    return new User(name, new Secret(name + "-secret"), type, User.Status.ENABLED);
  }

  private static PolicyEntry allow(Action action, String resource) {
    return new PolicyEntry(
        ResourcePattern.parse(resource).orElseThrow(),
        Set.of(action),
        List.of(),
        PolicyEntry.Decision.ALLOW);
  }

  @BeforeEach
  void createTheApplicationsUserAndTopics() {
    fixture.topic("orders", 1);
    fixture.topic("sums", 1);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("revenue", 1));
    Authority authority = fixture.broker.authority();
    authority.users().create(user("shop", User.Type.NORMAL));
    List<PolicyEntry> grants =
        List.of(
            allow(Action.SUB, "Topic:orders"),
            allow(Action.SUB, "Group:revenue"),
            allow(Action.PUB, "Topic:sums"));
    authority.acls().put(new Acl("shop", grants, List.of()));
  }

  private BrokerServices as(String user) {
    return fixture.broker.as(
        Caller.of(
            fixture.broker.authority().principal(user).orElseThrow(),
            InetAddress.getLoopbackAddress(),
            _ -> {}));
  }

  private StreamServices streams() {
    return as("shop").streams();
  }

  private void open(Plan plan) {
    Layout layout = new Layout(ID, List.of("escrowmq"), 2, true);
    streams().open(new Open("revenue", Optional.of(new Open.Definition(layout, plan))));
  }

  private void commitLateEvent(byte body) {
    Take take = new Take("revenue", ID, PLAN.version(), "one", Take.Wish.SHARE, 10_000, List.of());
    TaskRow row = streams().take(take, connection).tasks().getFirst();
    TaskRow next =
        new TaskRow(
            row.name(),
            row.epoch(),
            row.commit() + 1,
            row.progress(),
            row.counts(),
            row.size(),
            row.stop(),
            "");
    Commit.Output late = new Commit.Output("revenue-late", false, 0, "a", 1, new byte[] {body});
    streams()
        .commit(
            new Commit(
                "revenue", ID, List.of(new Commit.Task(next, List.of())), List.of(late), List.of()),
            connection);
  }

  @Test
  void anApplicationKeepsLateEventsWithoutATopicOrAPermissionForThem() {
    open(PLAN);
    fixture.restart();

    commitLateEvent((byte) '7');

    assertThat(fixture.bodies("revenue-late", 0)).containsExactly("7");
  }

  @Test
  void lateEventsOutliveTheRetentionUntilAGroupHasFinishedThem() {
    open(PLAN);
    commitLateEvent((byte) '7');
    passTheRetention();
    assertThat(fixture.bodies("revenue-late", 0)).containsExactly("7");

    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("corrections", 1));
    fixture.broker.offsets().commit("corrections", new QueueId("revenue-late", 0), 1);
    passTheRetention();
    assertThat(fixture.bodies("revenue-late", 0)).isEmpty();
  }

  private void passTheRetention() {
    fixture.time.advance(Duration.ofDays(4));
    fixture.pass(Duration.ofSeconds(61));
  }

  @Test
  void aRoleDoesNotShowTheLateEventsOfADeniedInput() {
    open(PLAN);
    commitLateEvent((byte) '7');
    Authority authority = fixture.broker.authority();
    authority
        .users()
        .create(
            new User(
                "support",
                new Secret("support-secret"),
                User.Type.NORMAL,
                User.Status.ENABLED,
                Set.of(Role.LOOK)));
    assertThat(lateEventsFor("support")).hasSize(1);

    PolicyEntry denial =
        new PolicyEntry(
            ResourcePattern.parse("Topic:orders").orElseThrow(),
            Set.of(Action.GET, Action.SUB),
            List.of(),
            PolicyEntry.Decision.DENY);
    authority.acls().put(new Acl("support", List.of(denial), List.of()));
    assertThatThrownBy(() -> lateEventsFor("support"))
        .hasMessageContaining("may not read revenue-late through a role");

    authority
        .acls()
        .put(
            new Acl(
                "support", List.of(denial, allow(Action.GET, "Topic:revenue-late")), List.of()));
    assertThat(lateEventsFor("support")).hasSize(1);
  }

  private List<Message> lateEventsFor(String user) {
    return as(user).offsets().look(new QueueId("revenue-late", 0), 0, 10);
  }

  @Test
  void aDeletedTopicIsCreatedAgain() {
    open(PLAN);
    fixture.broker.topics().delete("revenue-late");

    commitLateEvent((byte) '8');

    assertThat(fixture.bodies("revenue-late", 0)).containsExactly("8");
  }

  @Test
  void anotherTopicOfThatNameNeedsItsPermission() {
    fixture.topic("revenue-late", 1);

    assertThatThrownBy(() -> open(PLAN)).hasMessageContainingAll("Pub", "revenue-late");
  }

  @Test
  void theTopicDoesNotReplaceThePermissionToChangeTheState() {
    Plan onlyState = new Plan(List.of("orders"), List.of("revenue-late"), List.of(), "", "");

    assertThatThrownBy(() -> open(onlyState))
        .hasMessageContaining("Pub permission on Group:revenue");
  }
}
