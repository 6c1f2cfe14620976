package io.escrowmq.server.rest.access;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.encryption.KeyRing;
import io.escrowmq.node.KeyUsage;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.OwnCommand;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Reports the keys that encrypt users' secrets. Only ids are returned, never keys. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping("/api/v1/encryption-keys")
record EncryptionKeyController(NodeLifecycle lifecycle) {

  /**
   * This server's keys and the keys that the store uses.
   *
   * @param file this server's key file; absent if there is none
   * @param keys the entries of the file in their order, then the other keys that the store uses
   * @param problems why this server could not start again, or could not take over a broker
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record KeyList(@Nullable String file, List<KeyView> keys, List<KeyProblem> problems) {}

  /**
   * A key.
   *
   * @param id the key's id, or {@code plaintext} for secrets that are not encrypted
   * @param line the key's line in this server's file; absent if the file does not contain the key
   * @param users the number of users with this key; a user counts once on each broker
   * @param brokers the brokers that have users with this key
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record KeyView(
      String id, KeyState state, @Nullable Integer line, int users, List<String> brokers) {}

  /** The purpose of a key on this server. */
  enum KeyState {
    /** This server stores secrets with the key. */
    ACTIVE,
    /** This server can read secrets that are stored with the key. */
    READABLE,
    /** The key file declares the key lost. Its users need new secrets. */
    LOST,
    /** The store needs the key, and this server does not have it. */
    MISSING
  }

  /** A problem and its remedy. */
  record KeyProblem(String text, String remedy) {}

  /** Lists this server's keys, and how many users of all brokers are stored with each key. */
  @GetMapping
  KeyList list() {
    KeyUsage usage = lifecycle.require().keyUsage(Integer.MAX_VALUE);
    KeyRing ring = usage.reading().keys();
    Map<String, Integer> lines = new LinkedHashMap<>();
    ring.entries().forEach(entry -> lines.put(entry.id(), entry.line()));
    Stream<String> others =
        Stream.concat(
            ring.lost().stream(),
            usage.usersByBroker().values().stream().flatMap(users -> users.keySet().stream()));
    return new KeyList(
        usage.reading().file().orElse(null),
        Stream.concat(lines.keySet().stream(), others.sorted())
            .distinct()
            .map(id -> view(usage, id, lines.getOrDefault(id, 0)))
            .toList(),
        problems(usage));
  }

  private static KeyView view(KeyUsage usage, String id, int line) {
    Map<String, Map<String, Integer>> all = usage.usersByBroker();
    return new KeyView(
        id,
        state(usage.reading().keys(), id),
        line == 0 ? null : (Integer) line,
        all.values().stream().mapToInt(users -> users.getOrDefault(id, 0)).sum(),
        all.entrySet().stream()
            .filter(broker -> broker.getValue().containsKey(id))
            .map(Map.Entry::getKey)
            .toList());
  }

  private static KeyState state(KeyRing ring, String id) {
    if (ring.active().id().equals(id)) {
      return KeyState.ACTIVE;
    }
    if (ring.lost().contains(id)) {
      return KeyState.LOST;
    }
    return ring.lacks(id) ? KeyState.MISSING : KeyState.READABLE;
  }

  private static List<KeyProblem> problems(KeyUsage usage) {
    return usage.problems().stream()
        .map(it -> new KeyProblem(String.valueOf(it.getMessage()), OwnCommand.in(it.remedy())))
        .toList();
  }
}
