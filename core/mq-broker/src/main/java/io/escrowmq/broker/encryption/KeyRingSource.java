package io.escrowmq.broker.encryption;

import java.util.Collection;
import java.util.Optional;

/** Provides the server's keys, which can change while the server runs. Thread-safe. */
@FunctionalInterface
public interface KeyRingSource {

  /** The setting that names the key file. */
  String SETTING = "escrowmq.security.encryption-key-file";

  /** The source of a server without a key file. */
  KeyRingSource NONE = () -> new Reading(Optional.empty(), KeyRing.NONE, Optional.empty());

  /** Reads the keys. Blocks, and does not throw. */
  Reading read();

  /**
   * The result of reading the key file.
   *
   * @param file the file's path; empty if the server has no key file
   * @param keys the last valid content of the file
   * @param problem why the file's present content cannot be used
   */
  record Reading(Optional<String> file, KeyRing keys, Optional<EncryptionKeyException> problem) {

    /** Returns the reason to refuse a store whose rows have these key ids, if there is one. */
    public Optional<EncryptionKeyException> refusalOf(Collection<String> keyIds) {
      return keyIds.stream().filter(keys::lacks).sorted().findFirst().map(this::missing);
    }

    private EncryptionKeyException missing(String id) {
      String cause = "users' secrets in the store are encrypted with key " + id;
      String ifLost = " If the key is lost, see docs/operating/encryption.md#a-lost-key.";
      if (file.isEmpty()) {
        return new EncryptionKeyException(
            cause + ", but this server has no key file",
            "Set " + SETTING + " to a file that contains this key." + ifLost);
      }
      return new EncryptionKeyException(
          "%s, but %s has only %s%s"
              .formatted(
                  cause,
                  file.get(),
                  String.join(", ", keys.entries().stream().map(KeyRing.Entry::id).toList()),
                  problem.map(it -> ", and has become unusable: " + it.getMessage()).orElse("")),
          "Add this key to the file, on a line of its own. A restored backup needs the key that"
              + " was in use when the backup was made."
              + ifLost);
    }
  }
}
