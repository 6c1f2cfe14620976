package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Writes the baselines of one release for {@link ApiTest}. Only {@code ./mq release} runs this
 * class. The system property {@code api.release} names the release, and {@code api.tree} its
 * compiled source tree if that is not this one.
 */
final class ApiWriter {
  @ParameterizedTest
  @EnumSource
  void write(Api api) throws Exception {
    String release = System.getProperty("api.release", "");
    assertThat(release).as("the name of the release, from -Dapi.release").isNotEmpty();
    Path baseline = api.baseline(release);
    assertThat(baseline).as("the baseline of a release is written only once").doesNotExist();
    Path tree = Path.of(System.getProperty("api.tree", ApiTest.SOURCE_TREE.toString()));
    byte[] jar = ApiClasses.jar(api.classes(tree));
    Files.createDirectories(baseline.getParent());
    Files.write(baseline, jar);
  }
}
