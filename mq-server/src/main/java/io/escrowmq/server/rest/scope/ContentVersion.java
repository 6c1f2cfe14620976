package io.escrowmq.server.rest.scope;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.User;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * The versions that bind a change to the state that its caller has seen. A version is a hash of one
 * object's visible content, so all servers compute the same version, and none stores it.
 */
public final class ContentVersion {

  /** The precondition that every version meets. */
  public static final String ANY = "*";

  /** The version of an object that does not exist. */
  public static final String ABSENT = "none";

  private ContentVersion() {}

  /** Omits the secret, because a reader could test guesses with the version. */
  public static String of(User user) {
    return hash(user.type() + " " + user.status() + " " + user.roles());
  }

  /** Ignores the order of the entries, which has no meaning. */
  public static String of(Acl acl) {
    return hash(
        Stream.of(Acl.Policy.values())
            .flatMap(policy -> acl.entries(policy).stream().map(it -> policy + " " + textOf(it)))
            .sorted()
            .collect(Collectors.joining("\n")));
  }

  public static String of(QuotaLimits limits) {
    return ofParts(new TreeMap<>(limits.values()));
  }

  public static String of(GroupConfig group) {
    return ofParts(
        List.of(group.consumes(), group.broadcasts(), group.ordered(), group.notifies()),
        group.retryQueues(),
        group.maxRetries(),
        group.retryDelaysMs(),
        new TreeMap<>(group.attributes()));
  }

  public static String of(TopicConfig topic) {
    return ofParts(
        topic.readQueues(),
        topic.writeQueues(),
        topic.permission(),
        topic.ordered(),
        new TreeMap<>(topic.attributes()));
  }

  private static String textOf(PolicyEntry entry) {
    return "Entry[resource=%s, actions=%s, decision=%s, addresses=%s]"
        .formatted(
            entry.resources().text(),
            entry.actions().stream().map(Action::label).sorted().toList(),
            entry.decision(),
            entry.sources().stream().map(AddressRange::text).toList());
  }

  /** Returns the version of values whose {@code toString} is the same on every server. */
  public static String ofParts(Object... parts) {
    return hash(Stream.of(parts).map(String::valueOf).collect(Collectors.joining("\n")));
  }

  private static String hash(String content) {
    return UUID.nameUUIDFromBytes(content.getBytes(UTF_8)).toString();
  }

  /** Rejects the request with 412 if it expects another version than the current one. */
  public static void require(@Nullable String expected, String current, String subject) {
    if (expected != null && !expected.equals(ANY) && !expected.equals(current)) {
      throw conflict(subject);
    }
  }

  /** Returns the error for a change of an object whose state the caller has not seen. */
  public static ApiException conflict(String subject) {
    return new ApiException(
        HttpStatus.PRECONDITION_FAILED,
        "VERSION_CHANGED",
        subject + " changed after you read the state on which this change is based",
        "Read the current state or run the preview again, and repeat the change if it is still needed.");
  }

  /**
   * Returns the precondition that an object has a version. A client reads the value of one shard,
   * so the version of any shard meets it.
   */
  public static <V> ConfigurationEdit precondition(
      CatalogKind<V> kind,
      String name,
      @Nullable String expected,
      Function<V, String> versionOf,
      String subject) {
    return new ConfigurationEdit.Precondition<>(
        kind,
        name,
        stored -> {
          List<String> versions =
              stored
                  .map(it -> it.byShard().values().stream().map(versionOf).toList())
                  .orElse(List.of(ABSENT));
          if (expected != null && !versions.contains(expected)) {
            require(expected, versions.getFirst(), subject);
          }
        });
  }

  /**
   * Returns the version to compare with each shard's value. If the shards differ, the client has
   * read only one value, so that one is compared at once.
   */
  public static <V> @Nullable String forEachShard(
      @Nullable String expected,
      Optional<CatalogObject<V>> stored,
      Function<V, String> versionOf,
      String subject) {
    if (stored.isEmpty() || !stored.get().differs()) {
      return expected;
    }
    require(expected, versionOf.apply(stored.get().value()), subject);
    return ANY;
  }
}
