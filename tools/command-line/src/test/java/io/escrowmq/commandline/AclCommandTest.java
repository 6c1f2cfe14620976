package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.commandline.AclCommand.Action;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.ParameterException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Successive {@code acl allow} and {@code acl deny} commands are merged into a user's entries. */
final class AclCommandTest {

  private static final JsonMapper JSON = new JsonMapper();

  private JsonNode entries = JSON.createArrayNode();

  private void decide(String decision, String resource, Action... actions) {
    AclCommand.PermissionOptions permissionOptions = new AclCommand.PermissionOptions();
    permissionOptions.resource = resource;
    permissionOptions.actions = List.of(actions);
    entries = JSON.valueToTree(AclCommand.mergeEntries(entries, permissionOptions, decision));
  }

  private List<String> lines() {
    return entries
        .valueStream()
        .map(it ->
            it.path("decision").asString()
                + " "
                + it.path("resource").asString()
                + " "
                + String.join(
                    ",",
                    it.path("actions").valueStream().map(JsonNode::asString).sorted().toList()))
        .toList();
  }

  @Test
  void actionsAreAddedAndOthersStay() {
    decide("ALLOW", "Group:billing", Action.SUB);
    decide("ALLOW", "Topic:orders", Action.PUB);
    decide("ALLOW", "Topic:orders", Action.SUB);
    assertThat(lines()).containsExactly("ALLOW Group:billing SUB", "ALLOW Topic:orders PUB,SUB");
  }

  @Test
  void anUnknownActionIsRefusedWithTheValidOnes() {
    assertThatThrownBy(
            () -> new Cli().parser("acl").parseArgs("acl", "allow", "app", "orders", "read"))
        .isInstanceOf(ParameterException.class)
        .hasMessageContainingAll("'read' is not an action", "sub to consume", "Topic:orders");
  }

  @Test
  void theLastWordCounts() {
    decide("ALLOW", "Topic:orders", Action.PUB, Action.SUB);
    decide("DENY", "Topic:orders", Action.PUB);
    assertThat(lines()).containsExactly("ALLOW Topic:orders SUB", "DENY Topic:orders PUB");
    decide("ALLOW", "Topic:orders", Action.ALL);
    assertThat(lines()).containsExactly("ALLOW Topic:orders ALL");
    decide("DENY", "Topic:orders", Action.DELETE);
    assertThat(lines())
        .containsExactly(
            "ALLOW Topic:orders CREATE,GET,LIST,PUB,SUB,UPDATE", "DENY Topic:orders DELETE");
  }
}
