package io.escrowmq.broker.admin;

import static io.escrowmq.broker.catalog.CatalogKind.TOPIC;
import static io.escrowmq.broker.catalog.CatalogKind.USER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.CatalogCluster;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes of the catalog by callers about whom the shards of an upgraded cluster disagree. */
final class CheckedCatalogAdminTest {
  private static final User ROOT = user("root", "root-secret", User.Type.SUPER);
  private static final User ANN = user("ann", "ann-secret", User.Type.SUPER);

  private final CatalogCluster cluster =
      new CatalogCluster(
          2,
          BrokerSettings.DEFAULT.withSecurity(new SecuritySettings(true, Optional.of(ROOT))),
          false);

  @AfterEach
  void close() {
    cluster.close();
  }

  static Stream<Optional<User>> otherAccounts() {
    return Stream.of(
        Optional.empty(),
        Optional.of(user("ann", "ann-secret", User.Type.NORMAL)),
        Optional.of(user("ann", "other-secret", User.Type.SUPER)),
        Optional.of(new User("ann", ANN.secret(), User.Type.SUPER, User.Status.DISABLED)));
  }

  @ParameterizedTest
  @MethodSource("otherAccounts")
  void aSuperUserOfOneShardGainsNothingOnAnother(Optional<User> other) {
    authority(0).users().create(ANN);
    other.ifPresent(authority(1).users()::create);
    CatalogAdmin ann = upgradedAs(authority(0).principal("ann").orElseThrow());
    User bob = user("bob", "bob-secret", User.Type.SUPER);

    assertRefused(() -> ann.resolve(USER, "ann", 0, () -> {}));
    assertRefused(() -> ann.change(List.of(ConfigurationEdit.put(USER, "ann", ANN))));
    assertRefused(() -> ann.change(List.of(ConfigurationEdit.put(USER, "bob", bob))));
    assertThat(authority(1).users().find("ann")).isEqualTo(other);

    upgradedAs(authority(0).principal("root").orElseThrow()).resolve(USER, "ann", 0, () -> {});
    ann.change(List.of(ConfigurationEdit.put(USER, "bob", bob)));
    assertThat(authority(1).users().list()).contains(ANN, bob);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDenialOnOneShardStopsOnlyTheChangesThatItCovers(boolean external) {
    Set<Role> roles = Set.of(Role.ADMIN);
    User operator = new User("ann", ANN.secret(), User.Type.NORMAL, User.Status.ENABLED, roles);
    authority(0).users().create(operator);
    authority(1).users().create(operator);
    Principal caller =
        external
            ? Principal.ofExternal("sso/ann", roles)
            : authority(0).principal("ann").orElseThrow();
    PolicyEntry denial =
        new PolicyEntry(
            ResourcePattern.parse("Topic:salaries").orElseThrow(),
            Set.of(Action.ALL),
            List.of(),
            PolicyEntry.Decision.DENY);
    authority(1).acls().put(new Acl(caller.name(), List.of(denial), List.of()));
    CatalogAdmin admin = upgradedAs(caller);

    assertRefused(() -> admin.change(List.of(ConfigurationEdit.remove(TOPIC, "salaries"))));
    admin.change(List.of(ConfigurationEdit.createIfAbsent(TopicConfig.of("orders", 1))));

    assertThat(cluster.broker(1).topics().configured("orders")).isPresent();
  }

  private static void assertRefused(Runnable request) {
    assertThatThrownBy(request::run)
        .hasMessageContaining("shard 1")
        .isInstanceOfSatisfying(
            BrokerException.class, it -> assertThat(it.code()).isEqualTo(ErrorCode.NO_PERMISSION));
  }

  private CatalogAdmin upgradedAs(Principal user) {
    cluster.upgraded = true;
    cluster.settle();
    return BrokerAdmin.of(
            cluster.broker(0).as(Caller.of(user, InetAddress.getLoopbackAddress(), _ -> {})))
        .catalog();
  }

  private Authority authority(int shard) {
    return cluster.broker(shard).authority();
  }

  private static User user(String name, String secret, User.Type type) {
    return new User(name, new Secret(secret), type, User.Status.ENABLED);
  }
}
