package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.escrowmq.spring.PayloadClassGenerator.Sample;
import java.io.File;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.util.ClassUtils;

/**
 * A generated payload arrives equal, unless Jackson would omit a part: then its send is refused.
 */
class GeneratedPayloadsTest {
  private static final long SEED = Long.getLong("escrowmq.seed", 12);
  private static final int SAMPLES = Integer.getInteger("escrowmq.samples", 150);

  private static final String JACKSON3 = "tools.jackson.databind.annotation.JsonDeserialize";
  private static final String DESERIALIZE =
      ClassUtils.isPresent(JACKSON3, null)
          ? JACKSON3
          : "com.fasterxml.jackson.databind.annotation.JsonDeserialize";

  private final PayloadFixture fixture = new PayloadFixture();

  @TempDir Path folder;

  @Test
  void everyPayloadArrivesEqualOrIsRefused() throws Exception {
    System.out.println("escrowmq.seed=" + SEED);
    PayloadClassGenerator generator = new PayloadClassGenerator(new Random(SEED));
    List<Sample> samples = Stream.generate(() -> generator.composite(2)).limit(SAMPLES).toList();
    compile(generator.declarations(), samples);

    URL[] path = {folder.toUri().toURL()};
    try (URLClassLoader loader = new URLClassLoader(path, getClass().getClassLoader())) {
      SoftAssertions all = new SoftAssertions();
      for (int i = 0; i < SAMPLES; i++) {
        Sample sample = samples.get(i);
        Method factory = loader.loadClass("shop.Payloads").getMethod("sample" + i);
        all.assertThatCode(() -> verify(sample, factory))
            .as("seed %d: %s", SEED, sample)
            .doesNotThrowAnyException();
      }
      all.assertAll();
    }
    assertThat(samples).extracting(Sample::lossy).contains(true, false);
  }

  private void verify(Sample sample, Method factory) throws Exception {
    Object payload = factory.invoke(null);
    if (sample.lossy()) {
      assertThatThrownBy(() -> fixture.sent(payload))
          .isInstanceOf(MessageConversionException.class);
    } else {
      Object received = fixture.read(fixture.sent(payload), factory.getGenericReturnType());
      // The names of the generated classes are part of the comparison.
      assertThat(describe(received)).isEqualTo(describe(payload));
    }
  }

  private static Object describe(Object value) throws IllegalAccessException {
    List<Object> parts = new ArrayList<>();
    if (value instanceof Map<?, ?> map) {
      return List.of(map.keySet(), describe(List.copyOf(map.values())));
    } else if (value instanceof List<?> list) {
      for (Object element : list) {
        parts.add(describe(element));
      }
    } else if (value != null && value.getClass().getPackageName().equals("shop")) {
      parts.add(value.getClass());
      for (Field field : value.getClass().getDeclaredFields()) {
        field.setAccessible(true);
        parts.add(field.getName().equals("hash") ? 0 : describe(field.get(value)));
      }
    } else {
      parts.add(value);
    }
    return parts;
  }

  private void compile(String declarations, List<Sample> samples) throws Exception {
    StringBuilder source =
        new StringBuilder("package shop; import java.util.*; import java.math.*;")
            .append("import com.fasterxml.jackson.annotation.*; import " + DESERIALIZE + ";")
            .append("public class Payloads {\n")
            .append(declarations);
    for (int i = 0; i < samples.size(); i++) {
      source.append(
          "public static %s sample%d() { return %s; }%n"
              .formatted(samples.get(i).type(), i, samples.get(i).value()));
    }
    Path file = Files.writeString(folder.resolve("Payloads.java"), source + "}");
    String jars =
        jarOf(JsonProperty.class) + File.pathSeparator + jarOf(Class.forName(DESERIALIZE));
    String[] arguments = {"-proc:none", "-nowarn", "-cp", jars, "-d", "" + folder, "" + file};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
  }

  private static Path jarOf(Class<?> type) throws Exception {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}
