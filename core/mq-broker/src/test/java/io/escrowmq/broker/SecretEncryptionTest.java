package io.escrowmq.broker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.encryption.EncryptionKeyException;
import io.escrowmq.broker.encryption.KeyRing;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.broker.operating.UserTable;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.MaskedFields;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Users' secrets follow the first entry of the key file, and no interruption loses a secret. */
final class SecretEncryptionTest {

  private static final String OLD = "11".repeat(32);
  private static final String NEW = "22".repeat(32);
  private static final String OLD_ID = ring(OLD).active().id();
  private static final String NEW_ID = ring(NEW).active().id();
  private static final User ANN =
      new User(
          "ann",
          new Secret("secret-of-änn"),
          User.Type.NORMAL,
          User.Status.ENABLED,
          Set.of(Role.SETTLE));

  private KeyRingSource file = KeyRingSource.NONE;

  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(
                  false,
                  Optional.empty(),
                  Duration.ofDays(1),
                  () -> file.read(),
                  MaskedFields.NONE)));

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void theFirstStartWithAKeyEncryptsTheStoredSecrets() {
    User device = new User("device", Secret.NONE, User.Type.NORMAL, User.Status.DISABLED);
    users().create(ANN);
    users().create(device);
    assertThat(text("ann")).contains("secret-of");
    assertThat(fixture.broker.statistics()).containsEntry("secrets-unencrypted", 2L);

    writeFile(OLD);
    fixture.restart();

    assertThat(text("ann")).doesNotContain("secret-of");
    assertThat(usage()).isEqualTo(Map.of(OLD_ID, 2));
    assertThat(fixture.broker.statistics()).containsEntry("secrets-unencrypted", 0L);
    assertThat(audit("secrets.encrypt")).singleElement().asString().contains("\"plaintext\":2");
    fixture.restart();
    assertThat(users().list()).containsExactly(ANN, device);
    assertThat(audit("secrets.encrypt")).hasSize(1);
  }

  @Test
  void aNewSecretIsNeverWrittenUnencrypted() {
    use(OLD);
    fixture.storage.takeBatches();
    users().create(ANN);
    assertThat(fixture.storage.takeBatches())
        .flatExtracting(WriteBatch::mutations)
        .isNotEmpty()
        .allSatisfy(put -> assertThat(text(((Mutation.Put) put).value())).doesNotContain("-of-"));
  }

  @Test
  void keysAreRotatedWhileTheBrokerRuns() {
    use(OLD);
    users().create(ANN);
    use(OLD, NEW);
    assertThat(usage()).isEqualTo(Map.of(OLD_ID, 1));
    use(NEW, OLD);
    assertThat(usage()).isEqualTo(Map.of(NEW_ID, 1));
    writeFile(NEW);
    fixture.restart();
    assertThat(users().list()).containsExactly(ANN);
  }

  @Test
  void aKeyThatIsReplacedInOneStepLosesNoSecret() {
    use(OLD);
    users().create(ANN);
    fixture.storage.failWith(unavailable());
    use(NEW);
    assertThat(fixture.broker.statistics()).containsEntry("secrets-with-old-key", 1L);
    fixture.storage.failWith(null);
    use(NEW);
    fixture.restart();
    assertThat(users().list()).containsExactly(ANN);
  }

  @Test
  void anInterruptedRotationContinuesAfterARestart() {
    use(OLD);
    List<User> all = IntStream.range(1000, 1300).mapToObj(n -> user("u" + n)).toList();
    all.forEach(users()::create);
    fixture.storage.meanwhile(() -> fixture.storage.failWith(unavailable()));
    use(NEW, OLD);
    assertThat(usage()).isEqualTo(Map.of(NEW_ID, 250, OLD_ID, 50));

    fixture.storage.meanwhile(() -> {});
    fixture.storage.failWith(null);
    fixture.restart();

    assertThat(usage()).isEqualTo(Map.of(NEW_ID, 300));
    assertThat(users().list()).isEqualTo(all);
  }

  @Test
  void aRotationDoesNotUndoALateDeletion() {
    use(OLD);
    users().create(ANN);
    users().create(user("bert"));
    fixture.storage.meanwhile(() -> {
      fixture.storage.meanwhile(() -> {});
      write(new Mutation.Delete("users", Bytes.utf8("bert")));
    });
    use(NEW, OLD);
    use(NEW, OLD);
    assertThat(usage()).isEqualTo(Map.of(NEW_ID, 1));
  }

  @Test
  void plaintextBeforeTheKeyRestoresTheRowsOfEarlierReleases() {
    users().create(ANN);
    String released = text("ann");
    use("plaintext", OLD);
    assertThat(text("ann")).isEqualTo(released);
    use(OLD);
    assertThat(text("ann")).isNotEqualTo(released);
    use("plaintext", OLD);
    assertThat(text("ann")).isEqualTo(released);
    assertThat(audit("secrets.decrypt")).hasSize(1);
  }

  @Test
  void aBrokerWithoutTheKeyDoesNotStartAndChangesNothing() {
    use(OLD);
    users().create(ANN);
    String stored = text("ann");
    writeFile(NEW);
    assertThatThrownBy(fixture::restart)
        .isInstanceOf(EncryptionKeyException.class)
        .hasMessageEndingWith("key %s, but keys.txt has only %s", OLD_ID, NEW_ID);
    file = KeyRingSource.NONE;
    assertThatThrownBy(fixture::restart).hasMessageContaining("has no key file");
    assertThat(text("ann")).isEqualTo(stored);
  }

  @Test
  void usersOfALostKeyKeepTheirRolesAndTheirRows() {
    use(OLD);
    users().create(ANN);
    users().create(user("bert"));
    writeFile(NEW, "lost " + OLD_ID);
    fixture.restart();
    User ann = users().find("ann").orElseThrow();
    assertThat(ann.secret()).isEqualTo(Secret.NONE);
    assertThat(ann.roles()).containsExactly(Role.SETTLE);
    assertThat(fixture.broker.statistics()).containsEntry("secrets-unreadable", 2L);

    users().change(user("bert"));
    assertThat(usage()).isEqualTo(Map.of(OLD_ID, 1, NEW_ID, 1));
    assertThat(fixture.broker.statistics()).containsEntry("secrets-unreadable", 1L);

    writeFile(NEW, OLD);
    fixture.restart();
    assertThat(users().list()).containsExactly(ANN, user("bert"));
  }

  @Test
  void aCopiedOrChangedRowDisablesOnlyItsUser() {
    use(OLD);
    users().create(ANN);
    users().create(user("bert"));
    write(new Mutation.Put("users", Bytes.utf8("carl"), value("ann")));
    byte[] promoted = value("bert").toArray().clone();
    promoted[1] = 1;
    write(new Mutation.Put("users", Bytes.utf8("bert"), Bytes.wrap(promoted)));

    fixture.restart();

    assertThat(users().list())
        .containsExactly(
            ANN,
            new User("bert", Secret.NONE, User.Type.NORMAL, User.Status.DISABLED),
            new User("carl", Secret.NONE, User.Type.NORMAL, User.Status.DISABLED));
    assertThat(fixture.broker.statistics()).containsEntry("secrets-unreadable", 2L);
  }

  private static KeyRing ring(String... lines) {
    return KeyRing.parse(List.of(lines));
  }

  private void writeFile(String... lines) {
    file = () -> new KeyRingSource.Reading(Optional.of("keys.txt"), ring(lines), Optional.empty());
  }

  private void use(String... lines) {
    writeFile(lines);
    fixture.pass(Duration.ofMillis(UserTable.KEY_CHECK_INTERVAL_MS));
  }

  private static User user(String name) {
    return new User(name, new Secret("secret-of-" + name), User.Type.NORMAL, User.Status.ENABLED);
  }

  private static StorageException unavailable() {
    return StorageException.retriable("the store is down", "Wait.");
  }

  private Users users() {
    return fixture.broker.authority().users();
  }

  private Map<String, Integer> usage() {
    return UserTable.countByKey(fixture.storage.tables(), Integer.MAX_VALUE);
  }

  private List<String> audit(String action) {
    return TableScan.all(fixture.storage.tables(), StoredAuditLog.TABLE).stream()
        .map(row -> row.value().asUtf8())
        .filter(json -> json.contains(action))
        .toList();
  }

  private void write(Mutation mutation) {
    assertThat(BrokerFixture.get(fixture.storage.write(WriteBatch.of(mutation))).applied())
        .isTrue();
  }

  private Bytes value(String user) {
    return fixture.storage.tables().get("users", Bytes.utf8(user)).orElseThrow().value();
  }

  private String text(String user) {
    return text(value(user));
  }

  private static String text(Bytes bytes) {
    return new String(bytes.toArray(), ISO_8859_1);
  }
}
