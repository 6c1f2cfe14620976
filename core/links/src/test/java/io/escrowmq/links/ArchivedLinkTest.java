package io.escrowmq.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.FakeArchiveStorage;
import io.escrowmq.broker.Requests;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.storage.Storage;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Links of a site whose old messages are only in the archive. */
final class ArchivedLinkTest {
  @AutoClose
  private final LinkSiteFixture centre =
      new LinkSiteFixture("centre", BrokerSettings.DEFAULT, "prices", "commands");

  @AutoClose
  private final LinkSiteFixture shop =
      new LinkSiteFixture("shop", BrokerSettings.DEFAULT, "prices", "commands");

  private final FakeArchiveStorage archive = new FakeArchiveStorage(centre.storage);

  @BeforeEach
  void startWithArchive() {
    centre.startOn(archive);
  }

  private void copyDown() {
    centre.copyTo(shop, "prices,commands");
  }

  @Test
  void aNewLinkStartsInTheLocalStoreAndThenSkipsNothing() {
    centre.send("prices", "archived", "local");
    archive.archivedBelow.put("prices", 1L);
    copyDown();
    centre.send("prices", "archived while the shop was offline");
    archive.archivedBelow.put("prices", 3L);
    copyDown();
    assertThat(shop.bodies("prices"))
        .containsExactly("local", "archived while the shop was offline");
    assertThat(shop.problems(centre)).isEmpty();
  }

  @Test
  void aSiteThatIsAllowedAgainSkipsNothingInAnAddedQueue() {
    copyDown();
    centre.topic("prices", 8);
    assertThat(centre.admin().remove("shop", false)).isTrue();
    centre.admin().register("shop");
    centre.send(Requests.to("prices").queue(7).body("archived"));
    archive.archivedBelow.put("prices", 1L);

    copyDown();

    assertThat(shop.bodies("prices")).containsExactly("archived");
  }

  @Test
  void anOutageStopsNothingIfTheArchivedMessagesWereCopied() {
    centre.send("prices", "copied");
    copyDown();
    archive.archivedBelow.put("prices", 1L);
    archive.outage = true;
    centre.restart();
    centre.send("prices", "local");
    copyDown();
    assertThat(shop.bodies("prices")).containsExactly("copied", "local");
    assertThat(shop.problems(centre)).isEmpty();
  }

  @Test
  void anOutageStopsNothingIfTheArchivedMessagesAreAlsoInBlocks() {
    centre.topic("prices", 2, Map.of("cleanup.policy", "COMPACTION"));
    centre.send(Requests.to("prices").property("KEYS", "b").body("copied"));
    copyDown();
    centre.scheduler.advance(Duration.ofMinutes(15));
    centre.topic("prices", 2);
    archive.archivedBelow.put("prices", 1L);
    archive.outage = true;

    centre.send("prices", "local");
    copyDown();

    assertThat(shop.bodies("prices")).containsExactly("copied", "local");
  }

  private void stopAtAnArchivedMessage() {
    copyDown();
    centre.send("prices", "archived");
    centre.time.advanceMs(1000);
    centre.send("prices", "local");
    centre.send("commands", "open");
    archive.archivedBelow.put("prices", 1L);
    archive.outage = true;
    copyDown();
    shop.reportTo(centre);
  }

  @Test
  void onlyTheQueueThatNeedsTheBucketWaits() {
    stopAtAnArchivedMessage();
    assertThat(shop.bodies("commands")).containsExactly("open");
    assertThat(centre.stoppedQueue(shop).stopReason())
        .contains("the bucket is away", "link resume");
    archive.outage = false;
    copyDown();
    assertThat(shop.bodies("prices")).containsExactly("archived", "local");
    assertThat(shop.problems(centre)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOperatorCanGiveUpALostObject(boolean byTime) {
    stopAtAnArchivedMessage();
    if (byTime) {
      assertThat(centre.admin().resume("shop", centre.time.nowMs())).isTrue();
    } else {
      centre.admin().skip("shop", centre.stoppedQueue(shop));
    }
    shop.reportTo(centre);
    copyDown();
    assertThat(shop.bodies("prices")).containsExactly("local");
    assertThat(shop.bodies("commands")).containsExactly("open");
  }

  @Test
  void aRestoredSourceResumesIfTheReceiverHasArchivedItsWaitingMessage() {
    shop.copyTo(centre, "prices");
    shop.send("prices", "waiting");
    Storage backup = shop.backup();
    shop.send("prices", "lost");
    shop.copyTo(centre, "prices");
    archive.archivedBelow.put("prices", 2L);
    shop.startOn(backup);
    shop.send("prices", "new");
    shop.copyTo(centre, "prices");
    assertThat(centre.bodies("prices")).containsExactly("waiting", "lost", "new");
  }
}
