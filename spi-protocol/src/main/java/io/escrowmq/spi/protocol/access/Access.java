package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the permissions of one caller. Users and ACLs can change while a caller is connected, so every check uses the current state. Thread-safe; served from memory.
 */
record Access(Authority authority, Caller caller, Resource cluster) {

  /**
   * The actions that allow viewing a resource's state, which include consuming and updating the resource.
   */
  static final Set<Action> LOOK = Set.of(Action.SUB, Action.GET, Action.UPDATE);

  /**
   * The actions that allow reading messages.
   */
  static final Set<Action> READ = Set.of(Action.SUB, Action.GET);

  static final Set<Action> PUB = Set.of(Action.PUB);
  static final Set<Action> SUB = Set.of(Action.SUB);
  static final Set<Action> GET = Set.of(Action.GET);
  static final Set<Action> UPDATE = Set.of(Action.UPDATE);
  static final Set<Action> DELETE = Set.of(Action.DELETE);
  static final Set<Action> LIST = Set.of(Action.LIST, Action.GET);
  static final Set<Action> SUB_OR_UPDATE = Set.of(Action.SUB, Action.UPDATE);
  static final Set<Action> CREATE = Set.of(Action.CREATE);
  static final Set<Action> CREATE_OR_UPDATE = Set.of(Action.CREATE, Action.UPDATE);

  /**
   * Returns a checker for another caller.
   */
  Access of(Caller other) {
    return new Access(authority, other, cluster);
  }

  /**
   * Returns the caller's current principal. Throws if the caller is unauthenticated or the login is no longer valid.
   */
  Principal user() {
    return caller
        .now(authority)
        .orElseThrow(() ->
            refused(
                caller
                    .user()
                    .map(user ->
                        ("user %s is not known here: it was deleted or disabled, or has"
                                + " another secret")
                            .formatted(user.name()))
                    .orElse("this operation requires an authenticated user")));
  }

  /**
   * Throws unless the caller has at least one of these permissions on the resource.
   */
  void require(Resource thing, Set<Action> anyOf) {
    require(new Need(thing, anyOf));
  }

  void require(Need need) {
    Optional<String> refusal = user().refusal(need, caller.address());
    if (refusal.isPresent()) {
      throw refused(refusal.get());
    }
  }

  void requireTopic(String topic, Set<Action> anyOf) {
    require(Resource.topic(topic), anyOf);
    if (topic.equals(SagaDesk.TOPIC) && anyOf.equals(SUB)) {
      requireMessages(topic, anyOf); // saga messages belong to other topics
    }
  }

  void requireGroup(String group, Set<Action> anyOf) {
    require(Resource.group(group), anyOf);
  }

  void requireCluster(Set<Action> anyOf) {
    require(cluster, anyOf);
  }

  /**
   * Throws unless the caller may view the resource or the whole cluster.
   */
  void requireLook(Resource thing) {
    if (!allows(new Need(cluster, LIST))) {
      require(thing, LOOK);
    }
  }

  /**
   * Checks a permission on a message without revealing the message's topics, which the caller did not name.
   * @param what the operation, for example "look at the message at this address"
   */
  void requireUnnamed(Message message, Set<Action> anyOf, String what) {
    MessageRights rights = messages(anyOf);
    if (rights.refusal(message).isPresent()) {
      throw refused(
          "user "
              + user().name()
              + " may not "
              + what
              + ": "
              + denying(message, anyOf)
                  .map(entry -> "its entry for " + entry.resources().text() + " denies it")
                  .orElse("it has no right to do so with messages of its topic"));
    }
  }

  private Optional<PolicyEntry> denying(Message message, Set<Action> anyOf) {
    return Stream.concat(Stream.of(message.topic()), MessageOrigin.all(message).stream())
        .map(topic -> new Need(Resource.topic(topic), anyOf))
        .flatMap(need -> user().denial(need, caller.address()).stream())
        .findFirst();
  }

  void requireSuperUser(String what) {
    Principal user = user();
    if (!user.superUser()) {
      throw refused("user " + user.name() + " may not " + what + ": only super users may");
    }
  }

  /**
   * Throws unless the caller has the role. Super users have all roles.
   */
  void requireRole(Role role, String what) {
    Principal user = user();
    if (!user.has(role)) {
      throw refused(
          "user %s may not %s: only super users and those with the role %s may"
              .formatted(user.name(), what, role));
    }
  }

  /**
   * Whether the caller's role grants an operation that otherwise requires a permission. The role applies only if no ACL entry matches.
   */
  boolean allowsByHand(Role role, Need need) {
    return user().allowedBy(role, need, caller.address());
  }

  /**
   * Throws if the caller is barred from producing transactions regardless of permissions.
   */
  void requireProducer() {
    Principal user = user();
    if (ProducerRights.barred(authority, user)) {
      BrokerException refusal = ProducerRights.refusal(user);
      caller.refusals().accept(refusal.describe());
      throw refusal;
    }
  }

  /**
   * Returns the caller's current permissions on stored messages.
   */
  MessageRights messages(Set<Action> anyOf) {
    return new MessageRights(user(), caller.address(), anyOf);
  }

  /**
   * Throws unless the caller may do this to messages of the topic. A denying entry overrides a role.
   */
  void requireMessages(String topic, Set<Action> anyOf) {
    refuse(messages(anyOf).refusal(topic, List.of()));
  }

  /**
   * Throws unless the caller may do this to the message. The error may name the topic, because the caller has named the message.
   */
  void requireMessage(Message message, Set<Action> anyOf) {
    refuse(messages(anyOf).refusal(message));
  }

  void refuse(Optional<String> refusal) {
    if (refusal.isPresent()) {
      throw refused(refusal.get());
    }
  }

  /**
   * Returns the reason if an ACL entry denies the operation, regardless of the caller's roles and other permissions.
   */
  Optional<String> denial(Resource thing, Set<Action> anyOf) {
    Principal user = user();
    Need need = new Need(thing, anyOf);
    return user.denial(need, caller.address()).map(entry -> denied(user, need, entry));
  }

  /**
   * Throws if an ACL entry denies the operation, regardless of the caller's roles and other permissions.
   */
  void requireNotDenied(Resource thing, Set<Action> anyOf) {
    refuse(denial(thing, anyOf));
  }

  /**
   * Whether any ACL entry of the caller denies a topic. If not, per-topic denial checks can be skipped.
   */
  boolean isDeniedTopics() {
    return user().isDeniedTopics();
  }

  /**
   * Runs a call with the caller as the audit author, unless the protocol has already set an author.
   */
  <T> T asAuthor(Supplier<T> call) {
    if (!Author.current().user().isEmpty()) {
      return call.get();
    }
    String from = "client@" + caller.address().getHostAddress();
    try {
      return Author.of(user().name(), from).call(call::get);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("a supplier threw a checked exception", e);
    }
  }

  /**
   * Throws if an ACL entry denies the caller reading the message or sending to its origin topics.
   */
  void requireNotDeniedToSend(Message message) {
    List<String> origins = MessageOrigin.all(message);
    refuse(messages(READ).denial(message.topic(), origins));
    refuse(messages(PUB).denial(message.topic(), origins));
  }

  /**
   * Returns the elements that the caller may see, and reports to the caller's protocol if any are omitted.
   */
  <T> List<T> allowed(List<T> all, Function<T, Optional<String>> refusal) {
    List<T> allowed = new ArrayList<>();
    Optional<String> reason = Optional.empty();
    for (T one : all) {
      Optional<String> why = refusal.apply(one);
      if (why.isEmpty()) {
        allowed.add(one);
      }
      reason = reason.or(() -> why);
    }
    reason.ifPresent(this::leftOut);
    return allowed;
  }

  /**
   * Reports to the caller's protocol that a response omits data.
   */
  void leftOut(String reason) {
    caller.refusals().accept(ForeignText.inOneLine(reason));
  }

  static String denied(Principal user, Need need, PolicyEntry entry) {
    String actions =
        need.anyOf().stream().map(Action::label).sorted().collect(Collectors.joining(" or "));
    return "user %s may not %s %s: its entry for %s denies it"
        .formatted(user.name(), actions, need.resource().text(), entry.resources().text());
  }

  boolean allows(Need need) {
    return user().refusal(need, caller.address()).isEmpty();
  }

  /**
   * Reports a rejection to the caller's protocol and returns the exception to throw.
   */
  BrokerException refused(String reason) {
    String why = ForeignText.inOneLine(reason);
    caller.refusals().accept(why);
    return new BrokerException(ErrorCode.NO_PERMISSION, why, "");
  }

  /**
   * Runs the checks on a completed response, and releases the response's resources if a check fails.
   */
  static void release(Runnable checks, Runnable close) {
    boolean allowed = false;
    try {
      checks.run();
      allowed = true;
    } finally {
      if (!allowed) {
        close.run();
      }
    }
  }

  /**
   * Runs the checks and then a non-blocking call. A failed check is returned as a failed stage.
   */
  static <T> CompletionStage<T> stage(Runnable checks, Supplier<CompletionStage<T>> call) {
    try {
      checks.run();
    } catch (BrokerException e) {
      return CompletableFuture.failedFuture(e);
    }
    return call.get();
  }
}
