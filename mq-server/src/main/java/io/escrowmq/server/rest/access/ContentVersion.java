package io.escrowmq.server.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.User;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * The versions of users and access control lists, for the preconditions of changes. A version is a
 * hash of the visible content, so all brokers with the same content have the same version.
 */
final class ContentVersion {
  /** The precondition that every existing version meets. */
  static final String ANY = "*";

  private ContentVersion() {}

  /** Omits the secret, because a reader could test guesses with the version. */
  static String of(User user) {
    return hash(user.type() + " " + user.status() + " " + user.roles());
  }

  /** Ignores the order of the entries, which has no meaning. */
  static String of(Acl acl) {
    return hash(
        Stream.of(Acl.Policy.values())
            .flatMap(policy ->
                acl.entries(policy).stream()
                    .map(it -> policy + " " + RightsController.Entry.of(it)))
            .sorted()
            .collect(Collectors.joining("\n")));
  }

  private static String hash(String content) {
    return UUID.nameUUIDFromBytes(content.getBytes(UTF_8)).toString();
  }

  /** Rejects the request with 412 if it expects another version than the current one. */
  static void require(@Nullable String expected, String current, String subject) {
    if (expected != null && !expected.equals(ANY) && !expected.equals(current)) {
      throw new ApiException(
          HttpStatus.PRECONDITION_FAILED,
          "VERSION_CHANGED",
          subject + " changed after you read version " + expected,
          "Read the current state, and repeat the change if it is still needed.");
    }
  }

  /**
   * Returns the version to compare with each shard's value. If the shards differ, the client has
   * read only one value, so that one is compared at once.
   */
  static <V> @Nullable String forEachShard(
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
