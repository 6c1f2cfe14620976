package io.escrowmq.commandline.mosquitto;

import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.EntryValidator;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The contents of Mosquitto's {@code password_file} and {@code acl_file} (source:
 * mosquitto.conf(5)). A line that cannot be imported is listed in {@code problems()} with its line
 * number. Not thread-safe.
 */
public final class MosquittoFiles {

  private static final Pattern SPACES = Pattern.compile("[ \\t]+");
  private static final Set<Action> BOTH = Set.of(Action.PUB, Action.SUB);
  private static final Map<String, Set<Action>> ACCESS =
      Map.of(
          "read", Set.of(Action.SUB), "write", Set.of(Action.PUB), "readwrite", BOTH, "deny", BOTH);

  private final Set<String> skippedUsers;
  private final boolean skipAnonymous;
  private final Map<String, Secret> secrets = new LinkedHashMap<>();
  private final Map<String, Set<PolicyEntry>> entries = new LinkedHashMap<>();
  private final List<String> problems = new ArrayList<>();
  private String location = "";

  /** The user of the ACL file's current section; null in the section for anonymous clients. */
  private @Nullable String section;

  /**
   * Creates an instance without users or rules; the {@code read} methods add them.
   *
   * @param skippedUsers the users whose lines are left out
   * @param skipAnonymous whether the rules for anonymous clients are left out
   */
  public MosquittoFiles(Set<String> skippedUsers, boolean skipAnonymous) {
    this.skippedUsers = Set.copyOf(skippedUsers);
    this.skipAnonymous = skipAnonymous;
  }

  /** Adds the lines {@code USER:HASH} of a password file. */
  public void readPasswords(String fileName, String text) {
    eachLine(fileName, text, this::readPassword);
  }

  /** Adds the lines {@code user}, {@code topic} and {@code pattern} of an ACL file. */
  public void readAcl(String fileName, String text) {
    entries.putIfAbsent(Acl.ALL_DEVICES, new LinkedHashSet<>());
    eachLine(fileName, text, this::readRule);
  }

  /** Returns the secrets by user. */
  public Map<String, Secret> secrets() {
    return secrets;
  }

  /**
   * Returns the ACL entries by user. Mosquitto's {@code pattern} lines have the key {@link
   * Acl#ALL_DEVICES}.
   */
  public Map<String, Set<PolicyEntry>> entries() {
    return entries;
  }

  /**
   * Returns a description of each line that cannot be imported. The descriptions never contain a
   * password.
   */
  public List<String> problems() {
    return problems;
  }

  private void eachLine(String fileName, String text, Consumer<String> reader) {
    int number = 0;
    for (String line : text.lines().map(String::strip).toList()) {
      location = fileName + ":" + ++number;
      if (!line.isEmpty() && !line.startsWith("#")) {
        reader.accept(line);
      }
    }
  }

  private void readPassword(String line) {
    int colon = line.indexOf(':');
    String user = colon < 0 ? "" : line.substring(0, colon).strip();
    String password = line.substring(colon + 1).strip();
    if (skippedUsers.contains(user)) {
      return;
    }
    Optional<Secret> secret =
        password.startsWith("$") ? Secret.ofHash(password) : Optional.of(new Secret(password));
    if (user.isEmpty() || password.isEmpty()) {
      problem("the line is not USER:PASSWORD");
    } else if (password.length() > User.MAX_SECRET_LENGTH) {
      problem("the password is longer than " + User.MAX_SECRET_LENGTH + " characters");
    } else if (secret.isEmpty()) {
      problem(
          "the hash is not $6$ or $7$ with at most 10,000 iterations; set the password again with"
              + " mosquitto_passwd -H sha512-pbkdf2, or leave the user out with --skip");
    } else if (isValidName(user) && secrets.putIfAbsent(user, secret.get()) != null) {
      problem("user " + user + " already has a password on an earlier line");
    }
  }

  private boolean isValidName(String user) {
    boolean valid = User.isValidName(user);
    if (!valid) {
      problem("a user name must have " + User.NAME_RULE + "; leave the user out with --skip");
    }
    return valid;
  }

  private void readRule(String line) {
    String[] words = SPACES.split(line, 2);
    String rest = words.length == 2 ? words[1] : "";
    switch (rest.isEmpty() ? "" : words[0].toLowerCase(Locale.ROOT)) {
      case "user" -> {
        section = rest;
        if (!skippedUsers.contains(rest) && isValidName(rest)) {
          entries.putIfAbsent(rest, new LinkedHashSet<>());
        }
      }
      case "topic" -> readTopic(rest);
      case "pattern" -> addEntry(Acl.ALL_DEVICES, rest);
      default ->
          problem(
              "the line is not 'user NAME', 'topic [ACCESS] FILTER' or 'pattern [ACCESS] FILTER'");
    }
  }

  private void readTopic(String rule) {
    if (section == null) {
      if (!skipAnonymous) {
        problem(
            "the rule is for anonymous clients, which a server with users refuses; move the rule"
                + " below a user, or leave such rules out with --skip-anonymous");
      }
    } else if (rule.contains("%u") || rule.contains("%c")) {
      problem("Mosquitto replaces %u and %c only in a pattern; write 'pattern' or the actual name");
    } else if (entries.containsKey(section)) {
      addEntry(section, rule);
    }
  }

  private void addEntry(String user, String rule) {
    String[] words = SPACES.split(rule, 2);
    String access = words.length == 2 ? words[0].toLowerCase(Locale.ROOT) : "readwrite";
    String filter = words[words.length - 1];
    Set<Action> actions = ACCESS.get(access);
    Optional<ResourcePattern> resource = ResourcePattern.parse("Path:" + filter);
    if (actions == null) {
      problem("the access type is not read, write, readwrite or deny");
    } else if (resource.isEmpty()) {
      problem("a filter must not contain *; MQTT's wildcards are + and #");
    } else {
      Decision decision = access.equals("deny") ? Decision.DENY : Decision.ALLOW;
      PolicyEntry entry = new PolicyEntry(resource.get(), actions, List.of(), decision);
      EntryValidator.problemOf(user, entry)
          .ifPresentOrElse(
              found -> problem(found.cause() + ". " + found.remedy()),
              () -> entries.computeIfAbsent(user, _ -> new LinkedHashSet<>()).add(entry));
    }
  }

  private void problem(String description) {
    problems.add(location + ": " + description.replaceAll("\\p{Cc}", "?"));
  }
}
