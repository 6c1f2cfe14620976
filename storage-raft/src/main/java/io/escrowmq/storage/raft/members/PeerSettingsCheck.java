package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StoreMembers.Warning;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Detects a member of an unsupported release, and two misconfigurations: another server claims this
 * member's address, so that both would vote as this member; or another server has a different shard
 * count or member list. A recorded shard map overrides both settings.
 */
public record PeerSettingsCheck(
    MemberTransport transport, MemberList list, Supplier<MemberState> own) {

  /**
   * The timeout of a query, which is long enough for a running server. Servers that are not running
   * do this check when they start.
   */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

  /** The response from a member's address, which may come from a different server than expected. */
  private record PeerResponse(Endpoint asked, MemberState state) {}

  /**
   * Queries all members before this member participates. Throws if one of them contradicts this
   * server's settings.
   *
   * @return the cluster's number of shards. If all running members have more than this one, nothing
   *     else was checked, and the caller begins again with their number
   */
  public int check(Consumer<MemberState> heard) {
    List<PeerResponse> responses = queryMembers();
    int here = own.get().shards().size();
    int there =
        responses.stream()
            .map(PeerResponse::state)
            .filter(state -> countsShardsBySettings(state.members()))
            .mapToInt(state -> state.shards().size())
            .min()
            .orElse(here);
    boolean hasMap =
        responses.stream().anyMatch(it -> it.state().members().recordedMap().isPresent());
    if (there > here && !hasMap && countsShardsBySettings(list.current())) {
      return there;
    }
    for (PeerResponse peerResponse : responses) {
      Optional<Warning> wrong =
          duplicateAddress(peerResponse).or(() -> difference(own.get(), peerResponse.state()));
      if (wrong.isPresent()) {
        throw StorageException.refused(wrong.get().text(), wrong.get().remedy());
      }
      heard.accept(peerResponse.state());
    }
    return here;
  }

  private static boolean countsShardsBySettings(MemberList.VersionedList list) {
    return list.recordedMap().isEmpty() && !list.isProvisional();
  }

  private List<PeerResponse> queryMembers() {
    List<Callable<Optional<PeerResponse>>> requests =
        list.current().members().stream()
            .filter(member -> !member.equals(transport.self()))
            .<Callable<Optional<PeerResponse>>>map(member -> () -> query(member))
            .toList();
    List<PeerResponse> responses = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Optional<PeerResponse>> answer : threads.invokeAll(requests)) {
        if (answer.state() == Future.State.FAILED
            && answer.exceptionNow() instanceof OutdatedMemberException outdated) {
          Warning refusal = OutdatedMemberException.refusal(outdated.member());
          throw StorageException.refused(refusal.text(), refusal.remedy(), outdated);
        }
        answer.resultNow().ifPresent(responses::add);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return responses;
  }

  private Optional<PeerResponse> query(Endpoint member) throws OutdatedMemberException {
    try {
      return Optional.of(
          new PeerResponse(member, transport.heartbeat(member, own.get(), REQUEST_TIMEOUT)));
    } catch (OutdatedMemberException e) {
      throw e;
    } catch (IOException e) {
      return Optional.empty(); // not running yet
    }
  }

  private Optional<Warning> duplicateAddress(PeerResponse peerResponse) {
    String name = peerResponse.state().member();
    if (!name.equals(transport.self().toString())) {
      return Optional.empty();
    }
    return Optional.of(
        new Warning(
            "the server at "
                + peerResponse.asked()
                + " identifies itself as member "
                + name
                + ", and so does this server: two servers have the same member address",
            "Set escrowmq.advertised-address (or escrowmq.storage.raft.address) of each server to"
                + " its own host in escrowmq.storage.raft.members."));
  }

  /**
   * Returns the configuration conflicts between this member, whose state comes first, and the other
   * members.
   */
  public static List<Warning> warnings(List<MemberState> states) {
    return states.stream()
        .skip(1)
        .flatMap(other -> difference(states.getFirst(), other).stream())
        .toList();
  }

  /** Returns a warning if a setting that must be equal on both members differs. */
  private static Optional<Warning> difference(MemberState own, MemberState other) {
    int here = own.shards().size();
    int there = other.shards().size();
    boolean bySettings =
        countsShardsBySettings(own.members()) && countsShardsBySettings(other.members());
    if (bySettings && here != there && here > 0 && there > 0) {
      return Optional.of(
          new Warning(
              "escrowmq.cluster.shards is "
                  + here
                  + " on server "
                  + own.member()
                  + " and "
                  + there
                  + " on server "
                  + other.member(),
              "Set the same number on all servers. To raise it, stop all of them, change it"
                  + " everywhere, and start them again."));
    }
    return isAnotherList(own.members(), other.members())
        ? Optional.of(
            new Warning(
                "escrowmq.storage.raft.members is "
                    + own.members().names()
                    + " on server "
                    + own.member()
                    + " and "
                    + other.members().names()
                    + " on server "
                    + other.member(),
                "Set the same value on all servers."))
        : Optional.empty();
  }

  /**
   * Whether two configured member lists conflict. There is no conflict if either list is an agreed
   * list, which overrides the settings, or if the sizes differ, because one server may be joining.
   */
  private static boolean isAnotherList(
      MemberList.VersionedList own, MemberList.VersionedList other) {
    return own.version() == 0
        && other.version() == 0
        && own.members().size() == other.members().size()
        && !Set.copyOf(own.members()).equals(Set.copyOf(other.members()));
  }
}
