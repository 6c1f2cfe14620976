package io.escrowmq.broker.operating;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.encryption.EncryptionKey;
import io.escrowmq.broker.encryption.KeyRing;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.ResourceType;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Pins the stored bytes of users and access control lists. */
final class SecurityRowFormatTest {
  private static TableRow row(String hex) {
    return new TableRow(
        Bytes.utf8("n"), Bytes.wrap(HexFormat.of().parseHex(hex.replace(" ", ""))), 1);
  }

  @Test
  void userSecretIsStoredInModifiedUtf8() {
    User user =
        new User("n", new Secret("secretä€😀"), User.Type.SUPER, User.Status.DISABLED, Set.of());
    TableRow row = row("01 03 0011 736563726574 c3a4 e282ac eda0bdedb880");
    assertThat(UserCodec.value(user)).isEqualTo(row.value());
    assertThat(UserCodec.decode(row)).usingRecursiveComparison().isEqualTo(user);
  }

  @Test
  void anEncryptedRowIsAuthenticatedAsAWhole() {
    String material = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
    EncryptionKey key = KeyRing.parse(List.of(material)).active().key().orElseThrow();
    Set<Role> roles = Set.of(Role.LOOK, Role.SETTLE);
    User user = new User("n", new Secret("pw"), User.Type.SUPER, User.Status.ENABLED, roles);
    // Computed from the format page with another implementation of AES-GCM.
    TableRow row =
        row(
            "02 01 05 3f72e6f9b3f1627f 000000000000000000000000"
                + " 074bf06309753e9bf1a09159aaca0613cc83a899c55693655ed39cd3dab5a9f7"
                + "1a9581733ce6e8d0255f5f6951bde1356772193e9ed71045269298eee4b916c3"
                + " 3d19b1e08ed95c4fbc6bedb5025706ea");
    assertThat(EncryptedUserCodec.value(user, key, new byte[12])).isEqualTo(row.value());
    assertThat(EncryptedUserCodec.keyId(row)).isEqualTo(key.id());
    assertThat(EncryptedUserCodec.decode(row, key)).contains(user);
    for (int at = 0; at < row.value().size(); at++) {
      byte[] changed = row.value().toArray().clone();
      changed[at] ^= 1;
      for (byte[] value : List.of(changed, Arrays.copyOf(row.value().toArray(), at))) {
        assertThat(EncryptedUserCodec.decode(new TableRow(row.key(), Bytes.wrap(value), 1), key))
            .isEmpty();
      }
    }
    assertThatThrownBy(() -> UserCodec.decode(row)).hasMessageContaining("newer server");
    assertThatThrownBy(() -> EncryptedUserCodec.keyId(row("03")))
        .hasMessageContaining("newer server");
  }

  @Test
  void rolesFollowTheSecret() {
    Set<Role> roles = Set.of(Role.LOOK, Role.SETTLE);
    User user = new User("n", new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED, roles);
    TableRow row = row("01 00 0006 736563726574 05");
    assertThat(UserCodec.value(user)).isEqualTo(row.value());
    assertThat(UserCodec.decode(row).roles()).isEqualTo(roles);
  }

  @Test
  void anImportedHashIsStoredAsItsTextWithAFlag() {
    String hash =
        "$6$GV14iWeefJsJBo8R$fD3masNNavR7oCdGlkxRevinUYc5NjEDhfAr6EfDg2e56I3fmP9Q2eKL2aaqIgmhMtsmoVbwDmFmdKdh/DI7bA==";
    TableRow row = row("01 04 006c" + HexFormat.of().formatHex(hash.getBytes(UTF_8)));
    User user =
        new User("n", Secret.ofHash(hash).orElseThrow(), User.Type.NORMAL, User.Status.ENABLED);
    assertThat(UserCodec.value(user)).isEqualTo(row.value());
    assertThat(UserCodec.decode(row).secret().is("secret-of-bert")).isTrue();
    assertThat(UserCodec.decode(row).secret().is(hash)).isFalse();
  }

  @Test
  void aUserWithoutASecretHasAnExclamationMarkAsItsHash() {
    TableRow row = row("01 04 0001 21");
    assertThat(UserCodec.value(new User("n", Secret.NONE, User.Type.NORMAL, User.Status.ENABLED)))
        .isEqualTo(row.value());
    assertThat(UserCodec.decode(row).secret()).isEqualTo(Secret.NONE);
    assertThatThrownBy(() -> UserCodec.decode(row("01 04 0001 3f")))
        .hasMessageContaining("unknown kind of hash");
  }

  @Test
  void aPathEntryKeepsItsWildcardsAndPlaceholders() {
    ResourcePattern filter =
        new ResourcePattern(ResourceType.TOPIC, ResourcePattern.Match.FILTER, "a/+/%u/#");
    PolicyEntry entry =
        new PolicyEntry(filter, Set.of(Action.of("Sub").orElseThrow()), List.of(), Decision.ALLOW);
    TableRow row =
        row("01 00000001 000d 506174683a612f2b2f25752f23 00 00000001 0003537562 00000000 00000000");
    assertThat(AclCodec.value(new Acl("n", List.of(entry), List.of()))).isEqualTo(row.value());
    assertThat(AclCodec.decode(row).custom()).containsExactly(entry);
  }

  @Test
  void accessControlList() {
    PolicyEntry entry =
        new PolicyEntry(
            ResourcePattern.parse("Topic:a").orElseThrow(),
            Set.of(Action.of("Sub").orElseThrow(), Action.of("Pub").orElseThrow()),
            List.of(AddressRange.parse("10.0.0.0/8").orElseThrow()),
            Decision.DENY);
    Acl acl = new Acl("n", List.of(entry), List.of());
    TableRow row =
        row(
            "01 00000001 0007546f7069633a61 01 00000002 0003507562 0003537562"
                + " 00000001 000a31302e302e302e302f38 00000000");
    assertThat(AclCodec.value(acl)).isEqualTo(row.value());
    assertThat(AclCodec.value(AclCodec.decode(row))).isEqualTo(row.value());
  }

  @Test
  void newerAndTruncatedRowsAreRejected() {
    assertThatThrownBy(() -> UserCodec.decode(row("02"))).hasMessageContaining("newer server");
    assertThatThrownBy(() -> AclCodec.decode(row("02"))).hasMessageContaining("newer server");
    assertThatThrownBy(() -> UserCodec.decode(row("01 00 0006 73"))).hasMessageContaining("user n");
  }

  @Test
  void unmaskIsANewBitThatNoReleasedRoleImplies() {
    User released = UserCodec.decode(row("01 01 0002 7077 1f"));
    assertThat(released.roles())
        .containsExactlyInAnyOrder(Role.LOOK, Role.OPERATE, Role.SETTLE, Role.ADMIN, Role.MAINTAIN);
    assertThat(Role.withImplied(released.roles())).doesNotContain(Role.UNMASK);

    TableRow row = row("01 00 0002 7077 30");
    assertThat(UserCodec.decode(row).roles()).containsExactlyInAnyOrder(Role.MAINTAIN, Role.UNMASK);
    assertThat(UserCodec.value(UserCodec.decode(row))).isEqualTo(row.value());
  }
}
