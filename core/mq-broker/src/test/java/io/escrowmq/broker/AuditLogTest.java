package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.audit.AuditLog.Query;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Scope;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.audit.AuditJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What operators change is recorded with the change, and nothing else is. */
final class AuditLogTest {

  private static final Author ANN = Author.of("ann", "rest@10.1.2.3");
  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final User APP =
      new User("app", new Secret("s3cret"), User.Type.NORMAL, User.Status.ENABLED);

  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(false, Optional.empty(), Duration.ofDays(30))));

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void whatIsDoneToTheServerItselfIsRecordedToo() {
    AuditLog log = fixture.broker.operations().auditLog();
    log.note("backup.begin", "b-1", Map.of("directory", "/backups/b-1"));
    assertThat(log.entries(new AuditLog.Query(0, Long.MAX_VALUE, "", "", "", 9, Optional.empty())))
        .extracting(page -> page.entries().getFirst().json())
        .asString()
        .contains("\"action\":\"backup.begin\"", "\"subject\":\"b-1\"", "/backups/b-1");
  }

  /** Everything that operators can do, in an order that works, by the action that it is. */
  private Map<String, Runnable> changes() {
    MessageBroker broker = fixture.broker;
    Map<String, Runnable> changes = new LinkedHashMap<>();
    changes.put("topic.create", () -> broker.topics().createOrUpdate(TopicConfig.of("orders", 2)));
    changes.put(
        "topic.update",
        () ->
            broker.topics().createOrUpdate(new TopicConfig("orders", 4, 2, 6, 0, false, Map.of())));
    changes.put(
        "group.create",
        () -> broker.operations().groups().createOrUpdate(GroupConfig.of("billing", 3)));
    changes.put(
        "group.update",
        () -> broker.operations().groups().createOrUpdate(GroupConfig.of("billing", 5)));
    changes.put(
        "group.reading",
        () -> broker.operations().groups().readRules().forbid("billing", "orders", true));
    changes.put(
        "group.request-mode",
        () ->
            broker
                .consuming()
                .popping()
                .modes()
                .set(new RequestModes.Mode("billing", "orders", true, 0)));
    changes.put(
        "offsets.move",
        () -> broker.operations().groups().progress().move("billing", Map.of(ORDERS, 0L)));
    changes.put(
        "rules.set",
        () ->
            broker
                .operations()
                .transactionAdmin()
                .rules()
                .put(Scope.GROUP, "shop", limit(), "ann"));
    changes.put(
        "rules.remove",
        () -> {
          boolean _ =
              broker.operations().transactionAdmin().rules().remove(Scope.GROUP, "shop", "ann");
        });
    changes.put("value.set", () -> broker.operations().values().put("space", "key", "s3cret"));
    changes.put("value.delete", () -> broker.operations().values().remove("space", "key"));
    addUsers(broker, changes);
    changes.put("offsets.delete", () -> broker.operations().groups().delete("none", true));
    changes.put("group.delete", () -> broker.operations().groups().delete("billing", false));
    changes.put(
        "message.send",
        () -> {
          var _ =
              broker
                  .sending()
                  .sendByHand(Requests.to("orders").body("s3cret").build())
                  .toCompletableFuture()
                  .join();
        });
    changes.put("topic.delete", () -> broker.topics().delete("orders"));
    return changes;
  }

  private static void addUsers(MessageBroker broker, Map<String, Runnable> changes) {
    changes.put("user.create", () -> broker.authority().users().create(APP));
    changes.put(
        "user.update",
        () ->
            broker
                .authority()
                .users()
                .change(
                    new User(
                        "app",
                        new Secret("s3cret-2"),
                        User.Type.NORMAL,
                        User.Status.ENABLED,
                        Set.of(Role.LOOK))));
    changes.put("rights.update", () -> broker.authority().acls().put(rights()));
    changes.put("user.delete", () -> broker.authority().users().delete("app"));
  }

  private static Rules limit() {
    Optional<Duration> none = Optional.empty();
    return new Rules(none, none, Optional.empty(), none, Optional.empty(), Optional.of(7), none);
  }

  private static Acl rights() {
    PolicyEntry entry =
        new PolicyEntry(
            ResourcePattern.parse("Topic:orders*").orElseThrow(),
            Set.of(Action.PUB),
            List.of(),
            PolicyEntry.Decision.ALLOW);
    return new Acl("app", List.of(entry), List.of());
  }

  @Test
  void everyChangeAndItsRecordAreOneBatch() throws Exception {
    fixture.topic("other", 1);
    fixture.broker.offsets().commit("none", new QueueId("other", 0), 0);
    fixture.pass(Duration.ofSeconds(10));
    List<AuditEntry> recorded = new ArrayList<>();
    for (Map.Entry<String, Runnable> change : changes().entrySet()) {
      List<WriteBatch> _ = fixture.storage.takeBatches();
      by(ANN, change.getValue());
      List<WriteBatch> batches = fixture.storage.takeBatches();
      assertThat(batches)
          .as("%s: batches that hold a record hold what it is about", change.getKey())
          .filteredOn(batch -> batch.mutations().stream().anyMatch(AuditLogTest::isRecord))
          .isNotEmpty()
          .allSatisfy(batch -> assertThat(batch.mutations()).hasSizeGreaterThan(1));
      assertThat(batches)
          .as("%s: nothing is written without a record", change.getKey())
          .allMatch(batch -> batch.mutations().stream().anyMatch(AuditLogTest::isRecord));
      List<AuditEntry> entries = log().entries(all(1)).entries();
      assertThat(entries.getFirst().user()).isEqualTo("ann");
      assertThat(log().entries(all(10)).entries())
          .extracting(AuditEntry::action)
          .contains(change.getKey());
      recorded.addAll(entries);
    }
    assertThat(recorded).noneMatch(entry -> entry.json().contains("s3cret"));
  }

  private static boolean isRecord(Mutation mutation) {
    return mutation instanceof Mutation.Put put && put.table().equals(StoredAuditLog.TABLE);
  }

  @Test
  void whatTheStoreRefusesIsNeitherDoneNorRecorded() {
    changes().get("topic.create").run();
    changes().get("group.create").run();
    fixture.storage.failWith(new StorageException.Full("no space"));
    int before = log().entries(all(100)).entries().size();
    for (String action : List.of("topic.update", "offsets.move", "user.create", "topic.delete")) {
      assertThatThrownBy(() -> changes().get(action).run()).isInstanceOf(BrokerException.class);
    }
    fixture.storage.failWith(null);
    fixture.restart();
    assertThat(log().entries(all(100)).entries()).hasSize(before);
    assertThat(fixture.broker.topics().configured("orders")).contains(TopicConfig.of("orders", 2));
    assertThat(fixture.broker.authority().users().list()).isEmpty();
    assertThat(fixture.broker.offsets().committed("billing", ORDERS, false)).isEmpty();
  }

  @Test
  void aRecordSaysWhoWhatAndWhyFromWhatToWhat() throws Exception {
    changes().get("topic.create").run();
    by(
        new Author() {
          @Override
          public String user() {
            return "ann";
          }

          @Override
          public String from() {
            return "rest@::1";
          }

          @Override
          public String reason() {
            return "more \"load\"";
          }
        },
        changes().get("topic.update"));
    AuditEntry entry = log().entries(all(1)).entries().getFirst();
    Map<String, Object> fields = AuditJson.read(entry.json());
    assertThat(fields)
        .containsEntry("user", "ann")
        .containsEntry("from", "rest@::1")
        .containsEntry("action", "topic.update")
        .containsEntry("subject", "orders")
        .containsEntry("reason", "more \"load\"")
        .containsEntry("at", fixture.time.nowMs());
    assertThat(((Map<?, ?>) fields.get("before")).get("readQueues")).isEqualTo(2L);
    assertThat(((Map<?, ?>) fields.get("after")).get("readQueues")).isEqualTo(4L);
  }

  @Test
  void whatTheServerDoesByItselfAndWhatChangesNothingAreNotThere() {
    fixture.send("made-by-a-send", "x");
    fixture.broker.offsets().commit("g", new QueueId("made-by-a-send", 0), 0);
    assertThat(log().entries(all(10)).entries()).isEmpty();
    changes().get("topic.create").run();
    changes().get("topic.create").run();
    assertThat(log().entries(all(10)).entries()).hasSize(1);
  }

  @Test
  void pagesGoFromNewToOldAndSearch() {
    for (int i = 0; i < 7; i++) {
      fixture.topic("t" + i, 1);
      fixture.time.advanceMs(i % 2 * 10L);
    }
    List<String> names = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      AuditLog.Page page = log().entries(new Query(0, Long.MAX_VALUE, "", "", "", 3, cursor));
      page.entries().forEach(entry -> names.add(entry.subject()));
      cursor = page.cursor();
    } while (cursor.isPresent());
    assertThat(names).containsExactly("t6", "t5", "t4", "t3", "t2", "t1", "t0");
    assertThat(subjects(0, Long.MAX_VALUE, "", "T3")).containsExactly("t3");
    assertThat(subjects(0, Long.MAX_VALUE, "topic.", "t3")).containsExactly("t3");
    assertThat(subjects(0, Long.MAX_VALUE, "topic.delete", "")).isEmpty();
    long third = fixture.time.nowMs() - 20;
    assertThat(subjects(third, third + 10, "", "")).containsExactly("t3", "t2");
    assertThat(BrokerFixture.codeOf(() -> log().entries(all(501))))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    Query strange = new Query(0, 1, "", "", "", 1, Optional.of("?"));
    assertThat(BrokerFixture.codeOf(() -> log().entries(strange)))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
  }

  private List<String> subjects(long fromMs, long toMs, String action, String subject) {
    return log()
        .entries(new Query(fromMs, toMs, "", action, subject, 100, Optional.empty()))
        .entries()
        .stream()
        .map(AuditEntry::subject)
        .toList();
  }

  @Test
  void recordsAreForgottenAfterTheirTimeAndNotBefore() {
    fixture.topic("old", 1);
    fixture.time.advance(Duration.ofDays(20));
    fixture.topic("young", 1);
    fixture.pass(Duration.ofMinutes(10));
    assertThat(subjects(0, Long.MAX_VALUE, "", "")).containsExactly("young", "old");
    fixture.time.advance(Duration.ofDays(10));
    fixture.pass(Duration.ofMinutes(10));
    assertThat(subjects(0, Long.MAX_VALUE, "", "")).containsExactly("young");
  }

  private static void by(Author author, Runnable change) throws Exception {
    boolean _ =
        author.call(() -> {
          change.run();
          return true;
        });
  }

  private AuditLog log() {
    return fixture.broker.operations().auditLog();
  }

  private static Query all(int limit) {
    return new Query(0, Long.MAX_VALUE, "", "", "", limit, Optional.empty());
  }
}
