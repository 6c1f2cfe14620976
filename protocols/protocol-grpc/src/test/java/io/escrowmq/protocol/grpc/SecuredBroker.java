package io.escrowmq.protocol.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A broker that requires authentication. The secret of each user is {@code secret-of-} followed by
 * the name.
 */
final class SecuredBroker {

  private static final String TIME = "20261220T120000Z";

  private final GrpcFixture fixture;

  SecuredBroker() {
    this(BrokerSettings.DEFAULT, Routes::ofOne);
  }

  SecuredBroker(BrokerSettings settings, Function<BrokerServices, Routes> routes) {
    fixture =
        new GrpcFixture(
            settings.withSecurity(
                new SecuritySettings(true, Optional.of(named("admin", User.Type.SUPER)))),
            Map.of(),
            routes);
  }

  GrpcFixture fixture() {
    return fixture;
  }

  private static User named(String name, User.Type type) {
    return new User(name, new Secret("secret-of-" + name), type, User.Status.ENABLED);
  }

  /**
   * Adds a user.
   *
   * @param rights resources, each followed by what the user may do to it
   */
  void user(String name, String... rights) {
    fixture.broker.authority().users().create(named(name, User.Type.NORMAL));
    List<PolicyEntry> entries = new ArrayList<>();
    for (int i = 0; i < rights.length; i += 2) {
      entries.add(
          new PolicyEntry(
              ResourcePattern.parse(rights[i]).orElseThrow(),
              actions(rights, i),
              List.of(),
              PolicyEntry.Decision.ALLOW));
    }
    fixture.broker.authority().acls().put(new Acl(name, entries, List.of()));
  }

  /**
   * Returns all actions that are listed for the resource at this index, because a second entry for
   * a resource would replace the first.
   */
  private static Set<Action> actions(String[] rights, int at) {
    Set<Action> actions = new java.util.HashSet<>();
    for (int i = 0; i < rights.length; i += 2) {
      if (rights[i].equals(rights[at])) {
        actions.add(Action.of(rights[i + 1]).orElseThrow());
      }
    }
    return actions;
  }

  /** A client that signs its calls. */
  WireClient client(String user, String secret) throws Exception {
    return client(user, secret, "c");
  }

  WireClient client(String user, String secret, String clientId) throws Exception {
    Mac mac = Mac.getInstance("HmacSHA1");
    mac.init(new SecretKeySpec(secret.getBytes(UTF_8), "HmacSHA1"));
    String signature = HexFormat.of().withUpperCase().formatHex(mac.doFinal(TIME.getBytes(UTF_8)));
    return new WireClient(
        fixture.port(),
        clientId,
        Map.of(
            "x-mq-date-time",
            TIME,
            "authorization",
            "MQv2-HMAC-SHA1 Credential="
                + user
                + ", SignedHeaders=x-mq-date-time, Signature="
                + signature));
  }
}
