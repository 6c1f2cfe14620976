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
 * What a caller may do. Users and lists change while a caller is connected: every question is
 * answered as of now. Thread-safe, from memory.
 */
record Access(Authority authority, Caller caller, Resource cluster) {

  /** To see how a thing is: whoever reads or changes it may do so, too. */
  static final Set<Action> LOOK = Set.of(Action.SUB, Action.GET, Action.UPDATE);

  /** To see messages. */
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

  /** The same questions for somebody else. */
  Access of(Caller other) {
    return new Access(authority, other, cluster);
  }

  /** The caller as of now; refuses whoever is not known, or no longer. */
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
                    .orElse("nobody may do this without saying who asks")));
  }

  /** Refuses who has none of these rights on the thing. */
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
      requireMessages(topic, anyOf); // they are those of other topics
    }
  }

  void requireGroup(String group, Set<Action> anyOf) {
    require(Resource.group(group), anyOf);
  }

  void requireCluster(Set<Action> anyOf) {
    require(cluster, anyOf);
  }

  /** Refuses who may look neither at the thing nor at the cluster as a whole. */
  void requireLook(Resource thing) {
    if (!allows(new Need(cluster, LIST))) {
      require(thing, LOOK);
    }
  }

  /**
   * Refuses without naming the message's topics, which the caller did not name either.
   *
   * @param what is to be done, for example "look at the message at this address"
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

  /** Refuses who lacks the role; super users have all. */
  void requireRole(Role role, String what) {
    Principal user = user();
    if (!user.has(role)) {
      throw refused(
          "user %s may not %s: only super users and those with the role %s may"
              .formatted(user.name(), what, role));
    }
  }

  /**
   * Whether an operator may do what else takes a right: by the role, and nothing in the user's list
   * is about it.
   */
  boolean allowsByHand(Role role, Need need) {
    return user().allowedBy(role, need, caller.address());
  }

  /** Refuses who may not be a producer of transactions whatever its rights are. */
  void requireProducer() {
    Principal user = user();
    if (ProducerRights.barred(authority, user)) {
      BrokerException refusal = ProducerRights.refusal(user);
      caller.refusals().accept(refusal.describe());
      throw refusal;
    }
  }

  /** What the caller may do with stored messages, as of now. */
  MessageRights messages(Set<Action> anyOf) {
    return new MessageRights(user(), caller.address(), anyOf);
  }

  /** Refuses who may not do this to messages of the topic, be it by an entry against a role. */
  void requireMessages(String topic, Set<Action> anyOf) {
    refuse(messages(anyOf).refusal(topic, List.of()));
  }

  /** Refuses who may not do this to the message; by its name, which the caller has named. */
  void requireMessage(Message message, Set<Action> anyOf) {
    refuse(messages(anyOf).refusal(message));
  }

  void refuse(Optional<String> refusal) {
    if (refusal.isPresent()) {
      throw refused(refusal.get());
    }
  }

  /** Whether an entry keeps the caller from this, whatever its roles and other rights are. */
  Optional<String> denial(Resource thing, Set<Action> anyOf) {
    Principal user = user();
    Need need = new Need(thing, anyOf);
    return user.denial(need, caller.address()).map(entry -> denied(user, need, entry));
  }

  /** Refuses whom an entry keeps from this, whatever its roles and other rights are. */
  void requireNotDenied(Resource thing, Set<Action> anyOf) {
    refuse(denial(thing, anyOf));
  }

  /** Whether anything about topics is denied: where not, nobody needs to look for it. */
  boolean isDeniedTopics() {
    return user().isDeniedTopics();
  }

  /** Makes a call that is recorded as the caller's, unless the protocol says whose it is. */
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
      throw new IllegalStateException("a supplier throws nothing else", e);
    }
  }

  /** Refuses whom an entry keeps from seeing the message, or from sending it where it came from. */
  void requireNotDeniedToSend(Message message) {
    List<String> origins = MessageOrigin.all(message);
    refuse(messages(READ).denial(message.topic(), origins));
    refuse(messages(PUB).denial(message.topic(), origins));
  }

  /** Those of a list that nothing forbids; the caller hears if some are missing. */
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

  /** Says that an answer lacks something. */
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

  /** A refusal that the caller's protocol has heard of. */
  BrokerException refused(String reason) {
    String why = ForeignText.inOneLine(reason);
    caller.refusals().accept(why);
    return new BrokerException(ErrorCode.NO_PERMISSION, why, "");
  }

  /** Runs checks of an answer that is there; if they refuse it, its resources are given back. */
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

  /** Runs what does not block; a refusal fails the stage. */
  static <T> CompletionStage<T> stage(Runnable checks, Supplier<CompletionStage<T>> call) {
    try {
      checks.run();
    } catch (BrokerException e) {
      return CompletableFuture.failedFuture(e);
    }
    return call.get();
  }
}
