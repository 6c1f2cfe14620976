package io.escrowmq.broker.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.CatalogCluster;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.spi.protocol.jobs.JobAdmin;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class JobTableTest {
  private static final InetAddress FROM = InetAddress.getLoopbackAddress();
  private static final Principal OWNER =
      new Principal(
          new User("ann", new Secret("secret"), User.Type.SUPER, User.Status.ENABLED),
          new Acl("ann", List.of(), List.of()));

  private static StoredJob job(String name, long version) {
    return new StoredJob(
        name,
        version,
        "S",
        "ann",
        3,
        "now",
        4,
        new JobPlan(
            List.of("i"),
            List.of("o"),
            List.of(new JobDelivery("t", "o", "d", "", "a", 5)),
            Map.of("k", "v")),
        List.of("f"),
        List.of(),
        new JobControl(true, false, "x"));
  }

  @Test
  void theRowHasTheDocumentedBytes() {
    String withoutDeclarations = row("02", "0000000000000005");
    String golden = withoutDeclarations + "020268";
    StoredJob job =
        job("j", 2).withDeliveries(List.of(new JobDelivery("t", "o", "d", "", "a", 5, "h")));
    assertThat(HexFormat.of().formatHex(JobCodec.encode(job).toArray())).isEqualTo(golden);
    assertThat(decode(golden)).isEqualTo(job);
    assertThat(decode(withoutDeclarations)).isEqualTo(job("j", 2));
  }

  @Test
  void deliveriesOfTheFirstFormatHaveEpochZero() {
    assertThat(decode(row("01", ""))).isEqualTo(decode(row("02", "0000000000000000")));
  }

  private static StoredJob decode(String hex) {
    return JobCodec.decode("j", Bytes.wrap(HexFormat.of().parseHex(hex)));
  }

  private static String row(String format, String epoch) {
    return format
        + "0000000000000002"
        + "0253"
        + "06616e6e"
        + "0000000000000003"
        + "066e6f77"
        + "0000000000000004"
        + "020269"
        + "02026f"
        + "020274026f0264000261"
        + epoch
        + "02026b0276"
        + "020266"
        + "00"
        + "01000278";
  }

  @Test
  void jobsSurviveARestartAndAreLimited() {
    try (Storage storage = openStorage()) {
      JobTable table = table(storage);
      IntStream.range(0, JobAdmin.MAX_JOBS).forEach(it -> table.put(job("j" + it, 1)));
      assertThatThrownBy(() -> table.put(job("more", 1))).hasMessageContaining("limit of 50");
      table.put(job("j0", 2));
      table.control("j1", it -> it.withPaused(true));
      table.remove("j2");
      assertThat(table(storage).list()).hasSize(49).isEqualTo(table.list());
    }
  }

  @Test
  void theLoginOfAJobIsLimitedToItsScriptAndItsVersion() {
    try (Storage storage = openStorage()) {
      JobTable table = table(storage);
      table.put(job("j", 1));
      Principal first = table.principal("j", _ -> OWNER).orElseThrow();
      assertThat(job("j", 1).permissions())
          .hasSize(7)
          .allSatisfy(need -> assertThat(first.refusal(need, FROM)).isEmpty());
      assertThat(first.refusal(new Need(Resource.topic("i"), Action.PUB), FROM)).isPresent();
      assertThat(first.refusal(new Need(Resource.topic("other"), Action.SUB), FROM)).isPresent();
      assertThat(first.roles()).isEmpty();
      assertThat(first.knows(new String(first.sharedKey().getEncoded(), UTF_8))).isFalse();
      table.put(job("j", 2));
      assertThat(table.principal("j", _ -> OWNER).orElseThrow().isSameLogin(first)).isFalse();
      assertThat(table.principal("j", _ -> null)).isEmpty();
    }
  }

  @Test
  void anAddedShardGetsTheJobsOnlyAtItsFirstStart() {
    try (CatalogCluster cluster = new CatalogCluster(1)) {
      cluster.catalog().awaitActivation();
      cluster.broker(0).operations().jobs().put(job("j", 1));
      cluster.addShard();
      cluster.settle();
      assertThat(cluster.broker(1).operations().jobs().list()).containsExactly(job("j", 1));

      cluster.broker(1).operations().jobs().remove("j");
      cluster.stop(1);
      cluster.addShard();
      cluster.settle();
      cluster.start(1);
      assertThat(cluster.broker(1).operations().jobs().list()).isEmpty();
    }
  }

  private static JobTable table(Storage storage) {
    return new JobTable(storage, new StoredAuditLog(storage, TimeSource.system(), 1));
  }

  private static Storage openStorage() {
    return InMemoryStorage.open(
        StorageSettings.defaults(Path.of("unused")), StorageContext.system());
  }
}
