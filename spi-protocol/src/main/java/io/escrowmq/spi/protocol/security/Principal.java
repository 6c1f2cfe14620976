package io.escrowmq.spi.protocol.security;

import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.storage.OwnCommand;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A user as of now, with what it may do. Immutable: whoever changes a user or its access control
 * list makes another principal, so what a protocol derived from this one stays right for as long as
 * it is the one that {@link Authority#principal} gives.
 */
public final class Principal {
  private final User user;
  private final Acl acl;
  private final Set<Role> roles;

  /** A user with this list. */
  public Principal(User user, Acl acl) {
    this.user = user;
    this.acl = acl;
    this.roles =
        Collections.unmodifiableSet(
            user.type() == User.Type.SUPER
                ? EnumSet.allOf(Role.class)
                : Role.withParts(user.roles()));
  }

  /** Name of the user. */
  public String name() {
    return user.name();
  }

  /** Whether this is the same user with the same secret, whatever both may do. */
  public boolean isSameLogin(Principal other) {
    return this == other
        || (name().equals(other.name()) && user.secret().equals(other.user.secret()));
  }

  /** Whether it may do everything. */
  public boolean superUser() {
    return user.type() == User.Type.SUPER;
  }

  /** What it may do as an operator, with the roles that are part of others. */
  public Set<Role> roles() {
    return roles;
  }

  /** Whether it has this role, be it as a part of another. */
  public boolean has(Role role) {
    return roles.contains(role);
  }

  /** Whether this is its secret. */
  public boolean knows(String secret) {
    return user.secret().is(secret);
  }

  /**
   * A new code that is keyed with its secret, for example of the algorithm {@code HmacSHA1}. Not
   * thread-safe; after {@code doFinal} it can be used again.
   */
  public Mac keyed(String algorithm) {
    try {
      Mac mac = Mac.getInstance(algorithm);
      mac.init(
          new SecretKeySpec(user.secret().reveal().getBytes(StandardCharsets.UTF_8), algorithm));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no " + algorithm, e);
    }
  }

  /**
   * Its secret as the key of a protocol in which both sides show that they know it, such as DTLS.
   */
  public SecretKey sharedKey() {
    return new SecretKeySpec(user.secret().reveal().getBytes(StandardCharsets.UTF_8), "PSK");
  }

  /** Whether there is anything at all to which it may do this. */
  public boolean mayAnywhere(Action action) {
    return superUser()
        || Stream.concat(acl.custom().stream(), acl.defaults().stream())
            .filter(entry -> entry.decision() == Decision.ALLOW)
            .anyMatch(
                entry -> entry.actions().contains(action) || entry.actions().contains(Action.ALL));
  }

  /**
   * Why it may not do this; empty if it may. Of the entries that match, the one about the fewest
   * resources decides (one name before a longer beginning before a shorter one before all names);
   * between equals a denial does. Where none matches its roles do, and without one that allows it
   * the answer is no.
   *
   * @param from address of the peer
   */
  public Optional<String> refusal(Need need, InetAddress from) {
    if (superUser()) {
      return Optional.empty();
    }
    PolicyEntry denial = null;
    for (Action action : need.anyOf()) {
      PolicyEntry decisive = decisive(need.resource(), action, from);
      if (decisive == null
          ? roles.stream().anyMatch(role -> role.allows(action))
          : decisive.decision() == Decision.ALLOW) {
        return Optional.empty();
      }
      denial = decisive == null ? denial : decisive;
    }
    return Optional.of(explain(need, from, denial));
  }

  /**
   * The entry of its list that keeps it from this whatever its roles are, and whatever else it has
   * a right on; empty if none does. An entry that allows one of the actions outweighs those that
   * deny others.
   *
   * @param from address of the peer
   */
  public Optional<PolicyEntry> denial(Need need, InetAddress from) {
    PolicyEntry denial = null;
    for (Action action : need.anyOf()) {
      PolicyEntry decisive = superUser() ? null : decisive(need.resource(), action, from);
      if (decisive != null && decisive.decision() == Decision.ALLOW) {
        return Optional.empty();
      }
      denial = decisive == null ? denial : decisive;
    }
    return Optional.ofNullable(denial);
  }

  /** Whether an entry of its list denies anything about topics. */
  public boolean isDeniedTopics() {
    return !deniedTopics().isEmpty();
  }

  /** What those entries are about, whatever they deny and from where. */
  public List<ResourcePattern> deniedTopics() {
    return superUser()
        ? List.of()
        : Stream.concat(acl.custom().stream(), acl.defaults().stream())
            .filter(entry -> entry.decision() == Decision.DENY)
            .map(PolicyEntry::resources)
            .filter(resources -> resources.isAbout(ResourceType.TOPIC))
            .toList();
  }

  /**
   * Whether it has the role, and no entry of its list is about this.
   *
   * @param from address of the peer
   */
  public boolean allowedBy(Role role, Need need, InetAddress from) {
    return has(role)
        && need.anyOf().stream()
            .anyMatch(action -> decisive(need.resource(), action, from) == null);
  }

  private @Nullable PolicyEntry decisive(Resource resource, Action action, InetAddress from) {
    PolicyEntry custom = decisive(acl.custom(), resource, action, from);
    return custom != null ? custom : decisive(acl.defaults(), resource, action, from);
  }

  private static @Nullable PolicyEntry decisive(
      List<PolicyEntry> entries, Resource resource, Action action, InetAddress from) {
    PolicyEntry best = null;
    for (PolicyEntry entry : entries) {
      if (entry.matches(resource, action, from) && (best == null || entry.beats(best, resource))) {
        best = entry;
      }
    }
    return best;
  }

  private String explain(Need need, InetAddress from, @Nullable PolicyEntry denial) {
    String wanted =
        need.anyOf().stream().map(Action::label).sorted().collect(Collectors.joining(" or "));
    String what =
        "user %s may not %s %s from %s"
            .formatted(name(), wanted, need.resource().text(), from.getHostAddress());
    if (denial != null) {
      return what + ": its entry for " + denial.resources().text() + " denies it";
    }
    return what
        + ": no entry of its access control list allows it. An administrator can add one: "
        + OwnCommand.here()
        + " acl allow "
        + name()
        + " "
        + need.resource().text()
        + " "
        + need.anyOf().stream().map(Action::label).sorted().findFirst().orElse("All");
  }

  @Override
  public String toString() {
    return "user " + name();
  }
}
