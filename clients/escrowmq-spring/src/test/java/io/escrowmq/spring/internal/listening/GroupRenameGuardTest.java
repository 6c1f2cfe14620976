package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Verdict;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ReflectionUtils;

/** A listener is written as "method former,names,group". */
final class GroupRenameGuardTest {

  private final DataSource source =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
  private ApplicationDatabase database = new ApplicationDatabase(source);
  private List<String> replaced = List.of();
  private String host = "";

  @EscrowListener(topic = "transfers", group = "GROUP", formerGroups = "FORMER")
  void credit(String text) {}

  @EscrowListener(topic = "transfers", group = "GROUP", formerGroups = "FORMER")
  void reward(String text) {}

  @EscrowListener(topic = "orders", group = "GROUP", formerGroups = "FORMER")
  void ship(String text) {}

  @EscrowListener(topic = "transfers, orders", group = "GROUP", formerGroups = "FORMER")
  void audit(String text) {}

  @EscrowListener(topic = "transfers", group = "${random.uuid}GROUP")
  void cache(String text) {}

  @BeforeEach
  void createTables() throws SQLException {
    database.createTables();
  }

  private static Method method(String listener) {
    return ReflectionUtils.findMethod(
        GroupRenameGuardTest.class, listener.substring(0, listener.indexOf(' ')), String.class);
  }

  private static ListenerConfig config(String listener) {
    String names = listener.substring(listener.indexOf(' ') + 1);
    int last = names.lastIndexOf(',') + 1;
    return new ListenerConfigReader(
            it ->
                it.replace("${random.uuid}", "")
                    .replace("GROUP", names.substring(last))
                    .replace("FORMER", names.substring(0, last)),
            ListenerDefaults.NONE)
        .of(method(listener).getAnnotation(EscrowListener.class), method(listener));
  }

  private List<GroupRenameGuard> guards(String name, String... listeners) {
    List<String> all = List.of(listeners);
    GroupRenameDetector.Application application =
        new GroupRenameDetector.Application(
            name, name, host, all.stream().map(GroupRenameGuardTest::config).toList());
    return all.stream()
        .map(it ->
            new GroupRenameDetector(application, config(it), replaced, getClass(), method(it)))
        .map(it -> new GroupRenameGuard(database.access(), it))
        .toList();
  }

  private void start(String application, String... listeners) {
    for (GroupRenameGuard guard : guards(application, listeners)) {
      guard.checkAtStart();
      assertThat(guard.problem()).isEmpty();
    }
  }

  private void assertRefused(String application, String listener, String... texts) {
    assertThatThrownBy(() -> start(application, listener))
        .isInstanceOf(SetupException.class)
        .hasMessageContainingAll(texts);
  }

  private void process(String group) {
    new JdbcTemplate(source).update("insert into escrow_inbox values (?, 'id', 1, null)", group);
  }

  @Test
  void anUndeclaredRenameIsRefusedEvenIfTheMethodIsRenamedAndTheInboxIsCleaned() throws Exception {
    start("bank", "credit a");
    process("a");
    assertThat(Inbox.create().clean(source, Duration.ZERO)).isOne();

    assertRefused("bank", "credit b", "formerGroups = \"a\"", "replacedGroups = \"a\"");
    assertRefused("bank", "reward b", "formerGroups = \"a\"");
    start("bank", "credit a");
  }

  @Test
  void aReplacementMustNameTheFormerGroupAndThenForgetsIt() {
    start("bank", "credit a");

    replaced = List.of("typo");
    assertRefused("bank", "credit b", "replacedGroups = \"a\"");
    replaced = List.of("a");
    start("bank", "credit b");
    assertRefused("bank", "credit c", "replacedGroups = \"b\"");
    replaced = List.of();
    start("bank", "credit b", "reward c");
  }

  @Test
  void furtherListenersAndServicesStart() {
    start("bank", "credit a");
    start("bank", "reward b", "credit a");
    start("bank", "ship c");
    start("audit", "credit d");
    start("renamed", "credit a", "reward b");

    assertRefused("renamed", "credit e", "as a or b");
  }

  @Test
  void aGroupThatFollowsTheNameOfItsApplicationIsRenamedWithIt() {
    start("bank", "credit bank-credits");

    assertRefused("payments", "credit payments-credits", "formerGroups = \"bank-credits\"");
    start("audit", "reward audit-credits");
  }

  @Test
  void aGroupOfAnEarlierLibraryIsKnownFromItsRows() throws SQLException {
    process("a");
    process("b");
    start("bank", "credit a");

    assertThat(
            database
                .access()
                .<Object>withAutoCommit(
                    it -> new ListenerRecords(it, "escrow_inbox").unrecordedGroups()))
        .isEqualTo(Set.of("b"));
    start("bank", "reward b");
  }

  @Test
  void aWrongDeclarationIsRefused() {
    start("bank", "credit a");
    assertRefused("bank", "credit typo,b", "Make \"a\" the first entry");
    start("bank", "credit a,b");
    start("bank", "credit a");

    assertRefused("bank", "credit b", "Keep \"a\" as the first entry");
    assertRefused("bank", "credit b,c", "Keep \"a\" as the first entry");
    start("bank", "credit a,b,c");
    start("bank", "credit a,b,c,a");
    process("other");
    assertRefused("bank", "credit a,other", "other has processed messages");
  }

  @Test
  void messagesWaitUntilADatabaseThatWasUnavailableHasBeenChecked() throws Exception {
    start("bank", "credit a");
    GroupRenameGuard same = guards("bank", "credit a").get(0);
    GroupRenameGuard renamed = guards("bank", "credit b").get(0);
    JdbcTemplate sql = new JdbcTemplate(source);
    sql.execute("alter table escrow_inbox rename to away");
    renamed.checkAtStart();
    assertWaits(same, "cannot be checked");

    sql.execute("alter table away rename to escrow_inbox");
    same.beforeCall();
    assertThat(same.problem()).isEmpty();
    assertWaits(renamed, "formerGroups = \"a\"");
  }

  @Test
  void aListenerIsRecordedWithoutThePermissionToDelete() {
    new JdbcTemplate(source)
        .execute("create user bank password ''; grant select, insert on escrow_inbox to bank");
    String url = ((DriverManagerDataSource) source).getUrl().replace(";DB_CLOSE_DELAY=-1", "");
    ApplicationDatabase owned = database;
    database = new ApplicationDatabase(new DriverManagerDataSource(url, "bank", ""));
    start("bank", "credit a");
    start("bank", "credit a,b");
    start("bank", "reward a,b");
    start("green", "reward a,b");

    database = owned;
    assertRefused("bank", "credit c", "formerGroups = \"a\"");
  }

  @Test
  void aGeneratedGroupReplacesAnotherOnlyAtItsFirstStart() {
    start("bank", "credit a");
    assertRefused("bank", "cache r1", "formerGroups = \"a\"");

    start("bank", "cache r2", "credit a");
    start("bank", "cache r3");
  }

  @Test
  void theGroupsOfNumberedHostsDoNotReplaceEachOther() {
    host = "bank-0";
    start("bank", "credit v1-bank-0");
    host = "bank-10";
    start("bank", "credit v1-bank-10");
    start("bank", "credit v1-bank-10", "reward b");

    assertRefused("bank", "credit v2-bank-10", "v1-bank-10");
  }

  @Test
  void anIntendedReplacementOfAnIdleGroupCanBeRolledBack() {
    start("bank", "credit a");
    replaced = List.of("a");
    start("bank", "reward b");
    replaced = List.of();
    start("bank", "credit a");
    start("bank", "reward b");

    assertRefused("bank", "credit c", "as a or b");
  }

  @Test
  void aRenamedListenerCanTakeOverTheTopicOfARemovedOne() {
    start("bank", "credit a,b", "ship c");
    assertRefused("bank", "audit a,b", "replacedGroups = \"c\"");
    replaced = List.of("c");
    start("bank", "audit a,b");
  }

  private static void assertWaits(GroupRenameGuard guard, String problem) {
    assertThatThrownBy(guard::beforeCall)
        .satisfies(thrown ->
            assertThat(
                    GroupRenameGuard.postponing((message, failure) -> Verdict.deadLetter())
                        .failed(Received.of(Outgoing.to("transfers", ""), 1), thrown))
                .usingRecursiveComparison()
                .isEqualTo(Verdict.postpone(Duration.ofSeconds(1))));
    assertThat(guard.problem().orElseThrow()).contains(problem);
  }
}
