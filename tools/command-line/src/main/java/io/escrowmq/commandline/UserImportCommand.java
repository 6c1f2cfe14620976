package io.escrowmq.commandline;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.configuration.DiffPrinter;
import io.escrowmq.commandline.mosquitto.MosquittoFiles;
import io.escrowmq.commandline.mosquitto.MosquittoImporter;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.json.JsonMapper;

@Command(
    name = "import",
    description =
        "Imports the users and rules of Mosquitto's password and ACL files. Nothing is changed if"
            + " a line cannot be imported.")
final class UserImportCommand implements Callable<Integer> {

  private static final long MAX_FILE_BYTES = 16 << 20;
  private static final int MAX_SHOWN = 20;
  private static final int USERS_PER_PROGRESS_LINE = 250;

  @Mixin private final AdminApiClient api = new AdminApiClient();
  @Mixin private final ReasonOption reasonOption = new ReasonOption();
  @Mixin private final ConfirmationOption confirmation = new ConfirmationOption();

  @Option(
      names = "--mosquitto-passwords",
      paramLabel = "FILE",
      description = "Mosquitto's password_file")
  private @Nullable Path passwords;

  @Option(names = "--mosquitto-acl", paramLabel = "FILE", description = "Mosquitto's acl_file")
  private @Nullable Path acl;

  @Option(names = "--skip", split = ",", paramLabel = "USER", description = "Leave out these users")
  private Set<String> skipped = Set.of();

  @Option(names = "--skip-anonymous", description = "Leave out the rules for anonymous clients")
  private boolean skipAnonymous;

  @Option(
      names = "--replace",
      description =
          "Replace the passwords and Path entries of users that already exist, and the patterns if the file has any")
  private boolean replace;

  @Option(names = "--preview", description = "Only check the files, and show the changes")
  private boolean dryRun;

  private int imported;

  @Override
  public Integer call() {
    MosquittoFiles files = read();
    MosquittoImporter importer = new MosquittoImporter(files, api, reasonOption);
    refuseIfAny(
        importer.operators(),
        "these users are operators of the server",
        "Leave them out with --skip.");
    refuseIfAny(
        replace ? List.of() : importer.existingUsers(),
        "these users already exist",
        "Pass --replace, or leave them out with --skip.");
    if (importer.usersAfterwards() > User.MAX_USERS) {
      throw new CliException(
          ExitCode.CONFLICT,
          "nothing was imported, because the server would have %s users, and the limit is %s"
              .formatted(importer.usersAfterwards(), User.MAX_USERS),
          "Let devices log in with certificates, which need no users: docs/reference/device-access.md.");
    }
    List<Map<String, Object>> changes = importer.plan(replace);
    DiffPrinter.print(
        JsonMapper.shared().valueToTree(Map.of("changes", changes)),
        api.json ? api.err() : api.out());
    if (!dryRun) {
      if (importer.removesRules()) {
        confirmation.require("remove these rules?", "nothing was imported");
      }
      importer.run(this::reportProgress);
    }
    int users = importer.users().size();
    int patterns = files.entries().getOrDefault(Acl.ALL_DEVICES, Set.of()).size();
    int rules = files.entries().values().stream().mapToInt(Set::size).sum() - patterns;
    if (acl == null) {
      api.err()
          .println(
              "mq: without --mosquitto-acl, new users have no permissions; see ./mq acl"
                  + " allow --help");
    }
    return api.print(
        RestFields.of(
            "users",
            users,
            "rules",
            rules,
            "patterns",
            patterns,
            "dryRun",
            dryRun,
            "changes",
            changes),
        "%s %s users, %s rules and %s patterns"
            .formatted(dryRun ? "would import" : "imported", users, rules, patterns));
  }

  private MosquittoFiles read() {
    if (passwords == null && acl == null) {
      throw CliException.usage(
          "no file to import", "Pass --mosquitto-passwords, --mosquitto-acl or both.");
    }
    MosquittoFiles files = new MosquittoFiles(skipped, skipAnonymous);
    if (passwords != null) {
      files.readPasswords(passwords.toString(), textOf(passwords));
    }
    if (acl != null) {
      files.readAcl(acl.toString(), textOf(acl));
    }
    List<String> problems = files.problems();
    if (!problems.isEmpty()) {
      problems.stream().limit(MAX_SHOWN).forEach(api.err()::println);
      throw CliException.usage(
          "nothing was imported; lines with a problem: " + problems.size(),
          "Correct these lines, and repeat the command.");
    }
    return files;
  }

  private static String textOf(Path file) {
    try (var in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes((int) MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw CliException.usage(
            file + " is larger than 16 MiB", "Check that this is the right file.");
      }
      return TextFileReader.decode(bytes);
    } catch (IOException e) {
      throw CliException.usage(
          "cannot read " + file + " (" + e + ")", "Specify a readable text file.");
    }
  }

  private static void refuseIfAny(List<String> users, String cause, String remedy) {
    if (!users.isEmpty()) {
      String more = users.size() > MAX_SHOWN ? " and " + (users.size() - MAX_SHOWN) + " more" : "";
      String names = String.join(", ", users.stream().limit(MAX_SHOWN).toList());
      throw new CliException(
          ExitCode.CONFLICT,
          "nothing was imported, because " + cause + ": " + names + more,
          remedy);
    }
  }

  private void reportProgress() {
    if (++imported % USERS_PER_PROGRESS_LINE == 0) {
      api.err().println(imported + " users imported");
    }
  }
}
