package io.escrowmq.server.rest.groups;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.ResultPage;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Lists the connected clients with their software and their groups. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/clients")
record ClientController(BrokerResolver brokers) {

  static final int DEFAULT_LIMIT = 100;

  /**
   * The filter for clients.
   *
   * @param limit the maximum number of clients in a response, 1 to 500; 100 if absent
   * @param cursor the cursor from the previous response
   * @param search a case-insensitive substring of the client id
   */
  record ClientQuery(@Nullable Integer limit, @Nullable String cursor, @Nullable String search) {}

  /**
   * A page of clients, sorted by id.
   *
   * @param total the number of clients that match the search
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Clients(List<ClientView> clients, int total, @Nullable String nextCursor) {}

  /** Lists the connected clients that belong to a group. */
  @GetMapping
  @MergedBy(ClientListMerge.class)
  Clients list(ClientQuery query) {
    int limit = query.limit() == null ? DEFAULT_LIMIT : query.limit();
    return page(
        ClientView.all(brokers.current().operations().groups()),
        ResultPage.PageRequest.of(limit, query.cursor(), query.search()));
  }

  static Clients page(List<ClientView> clients, ResultPage.PageRequest request) {
    ResultPage<ClientView> page =
        ResultPage.of(
            clients,
            request,
            ClientView::clientId,
            client -> client.clientId() + " " + client.address());
    return new Clients(page.entries(), page.total(), page.nextCursor());
  }
}
