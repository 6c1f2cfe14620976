package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the state of the service after each sequence in which dpkg calls the package's scripts
 * (Debian Policy, sections 6.6 and 6.8). A fake systemd records the commands.
 */
final class DebianScriptsIT {

  @TempDir private Path folder;

  @BeforeEach
  void system() throws IOException {
    Files.createDirectories(folder.resolve("run/systemd/system"));
    Files.createDirectories(folder.resolve("etc/escrowmq"));
    Path systemctl = Files.createDirectory(folder.resolve("bin")).resolve("systemctl");
    Files.writeString(
        systemctl,
        """
        #!/bin/sh
        read state <STATE
        case "$1" in
          is-active) [ "$2" = --quiet ] || echo "$state"; [ "$state" = active ] ;;
          is-enabled) if [ -e MASKED ]; then echo masked; exit 1; fi; echo enabled ;;
          stop) echo inactive >STATE ;;
          start) [ ! -e MASKED ] && echo active >STATE ;;
        esac
        """
            .replace("STATE", folder.resolve("state").toString())
            .replace("MASKED", folder.resolve("masked").toString()));
    Files.setPosixFilePermissions(systemctl, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /**
   * Calls scripts in this order.
   *
   * @param state of the service before
   * @return its state afterwards
   */
  private String after(String state, String... calls) throws Exception {
    Files.writeString(folder.resolve("state"), state + "\n");
    for (String call : calls) {
      String[] words = call.split(" ", -1);
      Path script = folder.resolve(words[0]);
      Files.writeString(
          script,
          Files.readString(
                  Commands.tree().resolve("tools/packaging/src/main/deb").resolve(words[0]))
              .replace("/run/", folder.resolve("run") + "/")
              .replace("/etc/", folder.resolve("etc") + "/")
              .replace("/usr/sbin/policy-rc.d", folder.resolve("policy-rc.d").toString())
              .replace("/var/", folder.resolve("var") + "/")
              .replaceAll("(?m)^ *(getent|useradd|chown) .*?(;;)?$", ": $2"));
      String path = folder.resolve("bin") + ":" + System.getenv("PATH");
      words[0] = script.toString();
      String[] command = new String[words.length + 1];
      command[0] = "sh";
      System.arraycopy(words, 0, command, 1, words.length);
      Commands.Run run = Commands.run(Map.of("PATH", path), command);
      assertThat(run.code()).as(call + ": " + run.printed()).isZero();
    }
    return Files.readString(folder.resolve("state")).strip();
  }

  @Test
  void anUpgradeStartsWhatItStopped() throws Exception {
    String[] upgrade = {"prerm upgrade 0.2.0", "postrm upgrade 0.2.0", "postinst configure 0.1.0"};
    assertThat(after("active", upgrade)).isEqualTo("active");
    assertThat(after("activating", upgrade)).as("between two attempts").isEqualTo("active");
    assertThat(after("inactive", upgrade)).isEqualTo("inactive");
  }

  @Test
  void whatDoesNotSucceedStartsTheFormerServerAgain() throws Exception {
    String unpacked = "postrm abort-upgrade 0.1.0 0.2.0";
    assertThat(after("active", "prerm upgrade 0.2.0", unpacked, "postinst abort-upgrade 0.2.0"))
        .isEqualTo("active");
    assertThat(after("active", "prerm failed-upgrade 0.1.0 0.2.0", "postinst abort-upgrade 0.2.0"))
        .isEqualTo("active");
    assertThat(after("active", "prerm remove", "postinst abort-remove")).isEqualTo("active");
    assertThat(after("active", "prerm deconfigure in-favour x 1", "postinst abort-deconfigure x 1"))
        .isEqualTo("active");
    assertThat(after("inactive", "prerm upgrade 0.2.0", "postinst abort-upgrade 0.2.0"))
        .isEqualTo("inactive");
  }

  @Test
  void removedIsRemoved() throws Exception {
    assertThat(after("active", "prerm remove", "postrm remove", "postinst configure"))
        .as("a new installation starts nothing")
        .isEqualTo("inactive");
  }

  @Test
  void onlyANewInstallationGetsSecretsAndNoneIsReplaced() throws Exception {
    Path keys = folder.resolve("etc/escrowmq/encryption-keys");
    after("inactive", "postinst configure 1.2.0");
    assertThat(keys.getParent()).isEmptyDirectory();

    after("inactive", "postinst configure");
    String key = Files.readString(keys);
    after("inactive", "postrm purge", "postinst configure");

    assertThat(key).matches("[A-Za-z0-9+/]{43}=\n");
    assertThat(keys).hasContent(key);
    for (Path file : List.of(keys, keys.resolveSibling("admin-secret"))) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void onlyAPurgeDisablesTheService() throws Exception {
    Path wants = folder.resolve("etc/systemd/system/multi-user.target.wants");
    Path link =
        Files.createSymbolicLink(
            Files.createDirectories(wants).resolve("escrowmq.service"), folder.resolve("gone"));

    after("active", "prerm remove", "postrm remove");
    assertThat(link).isSymbolicLink();
    after("inactive", "postrm purge");
    assertThat(wants).isEmptyDirectory();
  }

  @Test
  void theAdministratorsPolicyDecidesAboutStopsAndStarts() throws Exception {
    Path policy = folder.resolve("policy-rc.d");
    Files.writeString(policy, "#!/bin/sh\nexit 101\n");
    Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwxr-xr-x"));
    assertThat(after("active", "prerm upgrade 0.2.0")).isEqualTo("active");

    Files.writeString(policy, "#!/bin/sh\n[ $2 = stop ] || exit 101\n");
    assertThat(after("active", "prerm upgrade 0.2.0", "postinst configure 0.1.0"))
        .isEqualTo("inactive");
  }

  @Test
  void aMaskedServiceStaysStopped() throws Exception {
    Files.createFile(folder.resolve("masked"));
    assertThat(after("active", "prerm upgrade 0.2.0", "postinst configure 0.1.0"))
        .isEqualTo("inactive");
  }
}
