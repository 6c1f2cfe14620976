package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import org.junit.jupiter.api.Test;

final class IntakeCommandTest {

  @Test
  void printsTablesFunctionsAndRights() {
    CliRun run = CliRun.of("intake", "ddl", "--vendor", "postgresql", "--schema", "bank");

    assertThat(run.code()).isZero();
    assertThat(run.out())
        .contains(
            "create table if not exists \"bank\".escrow_intake (",
            "create or replace function \"bank\".escrowmq_send(",
            "grant insert (topic, body, message_keys, tags, properties, ordering_key, deliver_at_ms)"
                + " on \"bank\".escrow_intake to APPLICATION;")
        .doesNotContain("${");
  }

  @Test
  void refusesNamesThatWouldNotStayNames() {
    CliRun run = CliRun.of("intake", "ddl", "--vendor", "postgresql", "--schema", "a\"; drop");

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("cannot be used");
  }

  @Test
  void namesTheVendorsThatHaveAScript() {
    CliRun run = CliRun.of("intake", "ddl", "--vendor", "abacus", "--schema", "bank");

    assertThat(run.code()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("postgresql", "h2");
  }
}
