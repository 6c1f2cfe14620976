package io.escrowmq.spi.storage.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.IntStream;

/**
 * Compares the permissions that a test has observed with a table of the manual. The class is in
 * this kit because the tests of all protocols depend on the kit.
 */
public final class PermissionTable {

  /** The manual's names of the users with which a protocol is tested. */
  public static final List<String> PROTOCOL_USERS =
      List.of("no log-in", "no right", "Sub", "Pub", "owner", "super");

  private final List<String> users;
  private final Map<String, List<Boolean>> outcomes = new LinkedHashMap<>();

  public PermissionTable(List<String> users) {
    this.users = List.copyOf(users);
  }

  /**
   * Records whether the next user, in the order of the constructor's list, may send the request.
   */
  public void add(String request, boolean allowed) {
    outcomes.computeIfAbsent(request, _ -> new ArrayList<>()).add(allowed);
  }

  /**
   * Asserts that a section's table has exactly these requests, with one row for each set of users.
   */
  public void check(Path page, String heading) throws IOException {
    Map<String, List<String>> requestsByUsers = new LinkedHashMap<>();
    outcomes.forEach((request, allowed) ->
        requestsByUsers
            .computeIfAbsent(names(allowed), _ -> new ArrayList<>())
            .add("`" + request + "`"));
    List<String> rows = new ArrayList<>();
    requestsByUsers.forEach(
        (names, requests) -> rows.add("| " + names + " | " + String.join(", ", requests) + " |"));
    Path actual = Files.createDirectories(Path.of("target")).resolve("rights.md");
    Files.write(actual, rows);
    assertThat(
            Files.readAllLines(page).stream()
                .dropWhile(line -> !line.equals("## " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("|"))
                .skip(2))
        .as("the rows of %s; those of this server are in %s", page, actual.toAbsolutePath())
        .containsExactlyElementsOf(rows);
  }

  private String names(List<Boolean> allowed) {
    assertThat(allowed).hasSameSizeAs(users);
    StringJoiner names = new StringJoiner(", ").setEmptyValue("none of these users");
    IntStream.range(0, users.size()).filter(allowed::get).forEach(it -> names.add(users.get(it)));
    return names.toString();
  }
}
