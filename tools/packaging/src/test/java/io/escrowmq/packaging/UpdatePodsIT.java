package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart's script that restarts outdated pods, with a shell function in place of kubectl. */
final class UpdatePodsIT {

  /** A pod's file has its state. A deleted pod returns in the state {@code $RETURNS_AS}. */
  private static final String FAKE_CLUSTER =
      """
      sleep() { :; }
      kubectl() {
        file=$PODS/${4#pod/}
        state=; [ ! -f "$file" ] || read -r state <"$file"
        case "$*" in
          *eneration*) echo 2 ;;
          *updateRevision*) echo new ;;
          *spec.replicas*) echo 3 ;;
          *revision-hash*) echo "${state%-*}" ;;
          *state.running*) [ "${state#*-}" = down ] || echo 2030-01-01T00:00:00Z ;;
          *Ready*) [ "${state#*-}" = down ] || echo True ;;
          *' cluster drain') echo "drain:$4" >>"$PODS/calls"; [ "$state" != old-needed ] ;;
          *' delete '*) echo "delete:${4#pod/}" >>"$PODS/calls"; echo "$RETURNS_AS" >"$file" ;;
          *) return 1 ;;
        esac
      }
      . src/main/helm/update-pods.sh
      """;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          old-up old-up old-up,     new-up,   0, drain:mq-2 delete:mq-2 drain:mq-1 delete:mq-1 drain:mq-0 delete:mq-0
          old-up new-up new-up,     new-up,   0, drain:mq-0 delete:mq-0
          old-down old-up new-up,   new-up,   0, delete:mq-0 drain:mq-1 delete:mq-1
          old-down old-up old-up,   new-down, 1, delete:mq-0
          old-up old-up old-up,     new-down, 1, drain:mq-2 delete:mq-2
          old-up old-needed old-up, new-up,   1, drain:mq-2 delete:mq-2 drain:mq-1
          """)
  void aRunningPodIsDeletedOnlyAfterItsDrainHasSucceeded(
      String states, String returnsAs, int code, String calls, @TempDir Path pods)
      throws Exception {
    int number = 0;
    for (String state : states.split(" ", -1)) {
      Files.writeString(pods.resolve("mq-" + number++), state + "\n");
    }

    Map<String, String> variables = Map.of("PODS", pods.toString(), "RETURNS_AS", returnsAs);
    Commands.Run run = Commands.run(variables, "sh", "-c", FAKE_CLUSTER, "sh", "bank", "mq");

    assertThat(run.code()).as(run.printed()).isEqualTo(code);
    assertThat(String.join(" ", Files.readAllLines(pods.resolve("calls")))).isEqualTo(calls);
  }
}
