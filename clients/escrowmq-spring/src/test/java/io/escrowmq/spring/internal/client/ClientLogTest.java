package io.escrowmq.spring.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.rocketmq.logging.ch.qos.logback.classic.Level;
import org.apache.rocketmq.logging.ch.qos.logback.classic.LoggerContext;
import org.apache.rocketmq.logging.ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests when the official client's log is redirected. {@code ApplicationKillsIT} checks the
 * redirected output.
 */
class ClientLogTest {

  private static final String CONFIGURATION = "rmq.logback.configurationFile";

  private final Properties system = new Properties();

  @TempDir private Path classes;

  @Test
  void withoutWordsOfTheApplicationItIsItsLog() throws Exception {
    assertThat(useSlf4j()).isTrue();
    assertThat(getClass().getClassLoader().getResource(system.getProperty(CONFIGURATION)))
        .isNotNull();
    assertThat(useSlf4j()).as("by a second application").isTrue();
  }

  @Test
  void whatAnApplicationSetsStays() throws Exception {
    system.setProperty("rocketmq.log.root", "/var/log");
    assertThat(useSlf4j()).isFalse();
    assertThat(system).doesNotContainKey(CONFIGURATION);

    system.setProperty(CONFIGURATION, "own.xml");
    assertThat(useSlf4j()).isFalse();
    assertThat(system).containsEntry(CONFIGURATION, "own.xml");
  }

  @Test
  void itsOwnConfigurationFileStays() throws Exception {
    Files.writeString(classes.resolve("rmq.logback.xml"), "<configuration />");
    assertThat(useSlf4j()).isFalse();
  }

  @Test
  void theApplicationsLevelsDecide() {
    ((ch.qos.logback.classic.Logger) org.slf4j.LoggerFactory.getLogger("org.apache.rocketmq"))
        .setLevel(ch.qos.logback.classic.Level.INFO);

    assertThat(anError()).isEqualTo(FilterReply.ACCEPT);
  }

  /** Returns the filter's decision on whether an error would be logged. */
  private static FilterReply anError() {
    return new ClientLogFilter()
        .decide(
            null, new LoggerContext().getLogger("RocketmqRemoting"), Level.ERROR, null, null, null);
  }

  private boolean useSlf4j() throws Exception {
    try (URLClassLoader files = new URLClassLoader(new URL[] {classes.toUri().toURL()}, null)) {
      return ClientLog.useSlf4j(system, files);
    }
  }
}
