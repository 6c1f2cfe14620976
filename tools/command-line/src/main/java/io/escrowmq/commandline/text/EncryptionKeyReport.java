package io.escrowmq.commandline.text;

import java.io.PrintWriter;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/** Presents a server's response about the keys that encrypt users' secrets. */
public record EncryptionKeyReport(JsonNode response) {

  public static final String PATH = "/api/v1/encryption-keys";

  /** The advice that is printed if the store has unencrypted secrets. */
  public static final String ENCRYPT_ADVICE =
      "To encrypt them, put a key first in the file that escrowmq.security.encryption-key-file"
          + " names: see docs/operating/encryption.md.";

  /**
   * Whether the server reports no problem: its key file is usable and has every key that the
   * brokers' stores need.
   */
  public boolean isWell() {
    return response.path("problems").isEmpty();
  }

  /** Returns the number of users whose secrets are not encrypted, summed over the brokers. */
  public int unencryptedUsers() {
    return response
        .path("keys")
        .valueStream()
        .filter(key -> key.path("id").asString().equals("plaintext"))
        .mapToInt(key -> key.path("users").asInt())
        .sum();
  }

  /** Prints the keys, then each problem and its remedy. */
  public void print(PrintWriter out) {
    out.println("Key file of this server: " + response.path("file").asString("none"));
    ConsoleTable table = new ConsoleTable("KEY", "LINE", "STATE", "USERS", "BROKERS");
    for (JsonNode key : response.path("keys")) {
      int users = key.path("users").asInt();
      String state = key.path("state").asString().toLowerCase(Locale.ROOT);
      table.row(
          key.path("id").asString(),
          key.path("line").asString("-"),
          users == 0 && state.equals("readable") ? "unused" : state,
          users,
          users == 0 ? "-" : JsonText.joined(key.path("brokers")));
    }
    table.print(out);
    if (unencryptedUsers() > 0) {
      out.printf("The store has unencrypted secrets.%n  %s%n", ENCRYPT_ADVICE);
    }
    JsonText.printProblems(response.path("problems"), out);
  }
}
