package io.escrowmq.broker.operating;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
}
