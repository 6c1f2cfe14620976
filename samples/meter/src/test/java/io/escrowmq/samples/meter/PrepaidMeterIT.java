package io.escrowmq.samples.meter;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the sample's main method against a server. */
@Tag("campaign")
class PrepaidMeterIT {

  @Test
  void theMeterIsToldToShutWhenItIsBack(@TempDir Path folder) throws Exception {
    try (ServerProcess server =
        ServerProcess.start(folder.resolve("data"), "--escrowmq.mqtt.port=0")) {
      assertThat(PrepaidMeter.run(server.nameServer(), server.endpoint("mqtt"))).isEqualTo("shut");
    }
  }
}
