package io.escrowmq.protocol.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.escrowmq.protocol.grpc.v2.Definitions;
import io.escrowmq.protocol.grpc.v2.Services;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Compares this module's protobuf definition with the published one, which a separate class loader
 * loads.
 */
final class ContractTest {

  private static final Path PUBLISHED = Path.of("target", "published");

  @Test
  void everyNameNumberAndTypeIsThePublishedOne() throws Exception {
    URL[] jars = {
      PUBLISHED.resolve("rocketmq-proto-2.1.2.jar").toUri().toURL(),
      PUBLISHED.resolve("protobuf-java-3.20.1.jar").toUri().toURL()
    };
    try (URLClassLoader apart = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      check(Definitions.getDescriptor(), published(apart, "MQDomain"));
      check(Services.getDescriptor(), published(apart, "MQService"));
    }
  }

  private static FileDescriptorProto published(ClassLoader apart, String file) throws Exception {
    Object descriptor =
        Class.forName("apache.rocketmq.v2." + file, true, apart)
            .getMethod("getDescriptor")
            .invoke(null);
    Object definition = descriptor.getClass().getMethod("toProto").invoke(descriptor);
    return FileDescriptorProto.parseFrom(
        (byte[]) definition.getClass().getMethod("toByteArray").invoke(definition));
  }

  private static void check(FileDescriptor ours, FileDescriptorProto published) {
    FileDescriptorProto own = ours.toProto();
    assertThat(Set.copyOf(own.getDependencyList()))
        .isEqualTo(Set.copyOf(published.getDependencyList()));
    assertThat(compared(own)).isEqualTo(compared(published));
  }

  /**
   * Normalizes a file: removes the options for code generators, and ignores the order of imports.
   */
  private static FileDescriptorProto compared(FileDescriptorProto file) {
    FileDescriptorProto.Builder plain = file.toBuilder().clearOptions().clearDependency();
    plain
        .getServiceBuilderList()
        .forEach(
            service -> service.getMethodBuilderList().forEach(method -> method.clearOptions()));
    return plain.build();
  }
}
