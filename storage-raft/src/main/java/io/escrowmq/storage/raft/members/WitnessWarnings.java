package io.escrowmq.storage.raft.members;

import io.escrowmq.spi.storage.StoreMembers.Warning;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The warnings for operators about the witness, based on the members' last reports. */
public record WitnessWarnings(MemberList list, List<MemberState> states) {

  public List<Warning> all() {
    return states.stream()
        .filter(MemberState::isWitness)
        .flatMap(state -> Stream.concat(gap(state), second(state)))
        .toList();
  }

  private static Stream<Warning> gap(MemberState witness) {
    String shards =
        witness.shards().stream()
            .filter(shard -> shard.replicaKind() == MemberState.ReplicaKind.LOG_WITH_GAP)
            .map(shard -> Integer.toString(shard.shard()))
            .collect(Collectors.joining(", "));
    return shards.isEmpty()
        ? Stream.empty()
        : Stream.of(
            new Warning(
                "only one member has all data of shard "
                    + shards
                    + ": another member lacks a part of the log that witness "
                    + witness.member()
                    + " does not have either",
                "Start the member that is down. Do not stop any other server until it has"
                    + " caught up."));
  }

  private Stream<Warning> second(MemberState state) {
    return list.witness().stream()
        .filter(first -> !first.toString().equals(state.member()))
        .map(first ->
            new Warning(
                "member "
                    + state.member()
                    + " is configured as a witness, but "
                    + first
                    + " is already the witness",
                "A store can have only one witness: set escrowmq.storage.raft.witness=false"
                    + " on one of them and restart it."));
  }
}
