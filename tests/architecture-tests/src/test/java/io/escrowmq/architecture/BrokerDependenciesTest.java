package io.escrowmq.architecture;

import static com.tngtech.archunit.core.domain.JavaModifier.STATIC;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The broker's services are classes that take their dependencies one by one (ADR 24). */
final class BrokerDependenciesTest {

  private static final Set<String> MODULES = Set.of("broker", "links", "tx");

  private static final List<String> ALLOWED_RECORDS =
      List.of(
          // Only composition roots use this record.
          "BrokerCore",
          // Pure rules, which read the current check rules from their registry.
          "TransactionStateMachine",
          // The description of a link, which includes its endpoints.
          "LinkRoute",
          // Functions only; one of them takes tables as its argument.
          "ShardTopics",
          // Stateless wrappers, which callers know only by their SPI interfaces.
          "BlockLog",
          "BlockMessageIndex",
          "BrokerOperations",
          "LinkRetentionGuard",
          "ProtocolDeviceServices",
          "RemoteEndpoint",
          "ThrottledBroker",
          "ThrottledConsuming",
          "ThrottledOutboxes",
          "ThrottledPopping",
          "ThrottledSending",
          "ThrottledStreams");

  @Test
  void recordsHoldNeitherTheStoreNorAService() {
    assertThat(services().stream().filter(JavaClass::isRecord).map(JavaClass::getSimpleName))
        .as("records that hold the store or a service; make a new one a class")
        .containsExactlyInAnyOrderElementsOf(ALLOWED_RECORDS);
  }

  @Test
  void onlyCompositionRootsUseBrokerCore() {
    noClasses()
        .that()
        .haveNameNotMatching(".*(Components|\\.BrokerCore|\\.MessageBroker|LinkFeature)(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .haveSimpleName("BrokerCore")
        .check(ArchitectureTest.SERVER);
  }

  @Test
  void linksStreamsAndDevicesDoNotDependOnPop() {
    noClasses()
        .that()
        .resideInAnyPackage("io.escrowmq.links..", "..broker.streams..", "..broker.devices..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("..broker.pop..")
        .check(ArchitectureTest.SERVER);
  }

  /** Returns the store's interfaces, the types whose fields lead to them, and their interfaces. */
  private static Set<JavaClass> services() {
    List<JavaClass> types =
        ArchitectureTest.SERVER.stream()
            .filter(it -> Modules.of(it).filter(MODULES::contains).isPresent())
            .toList();
    Set<JavaClass> services = new HashSet<>();
    List<JavaClass> found =
        Stream.of(Storage.class, Tables.class, MessageLog.class, Escrow.class)
            .map(ArchitectureTest.SERVER::get)
            .toList();
    while (services.addAll(found)) {
      found =
          types.stream()
              .filter(it -> holdsAny(it, services))
              .flatMap(it -> Stream.concat(Stream.of(it), it.getAllRawInterfaces().stream()))
              .filter(it -> Modules.of(it).isPresent())
              .toList();
    }
    return services;
  }

  private static boolean holdsAny(JavaClass type, Set<JavaClass> services) {
    return type.getFields().stream()
        .filter(it -> !it.getModifiers().contains(STATIC))
        .flatMap(it -> it.getAllInvolvedRawTypes().stream())
        .anyMatch(services::contains);
  }
}
