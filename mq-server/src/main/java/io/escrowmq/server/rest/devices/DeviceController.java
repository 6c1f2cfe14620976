package io.escrowmq.server.rest.devices;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.Doors;
import io.escrowmq.server.rest.Needs;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.security.Role;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Sessions of devices. A client id may have any character, so it is a parameter, not a path. */
@RestController
@Needs(Role.LOOK)
@AnsweredBy(AnsweredBy.Who.FIRST_BROKER)
@RequestMapping("/api/v1/devices")
record DeviceController(Doors doors) {

  private static final int DEFAULT_LIMIT = 100;

  /**
   * Which sessions are wanted.
   *
   * @param clientId what their client id begins with
   * @param connected absent for those with and without a connection
   * @param limit most sessions of an answer, 1 to 1000; 100 if absent
   * @param cursor what the previous answer gave
   */
  record Question(
      @Nullable String clientId,
      @Nullable Boolean connected,
      @Nullable Integer limit,
      @Nullable String cursor) {}

  /**
   * Some sessions, by user and client id.
   *
   * @param nextCursor where to go on; absent at the end
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Devices(List<DeviceView> devices, @Nullable String nextCursor) {}

  /**
   * One session.
   *
   * @param user absent where nobody logs in
   */
  record Named(@Nullable String clientId, @Nullable String user) {

    String id() {
      if (clientId == null || clientId.isEmpty()) {
        throw ApiException.invalid(
            "The request has no 'clientId'", "Find it with './mq device list'.");
      }
      return clientId;
    }

    String owner() {
      return Objects.requireNonNullElse(user, "");
    }

    ApiException notFound() {
      return ApiException.notFound(
          "DEVICE_NOT_FOUND",
          "There is no session "
              + id()
              + (owner().isEmpty() ? " without a user" : " of user " + owner()),
          "Find its client id and its user with './mq device list'.");
    }
  }

  /** Sessions of MQTT clients, connected or away. */
  @GetMapping
  Devices list(Question question) {
    DeviceDesk desk = desk();
    DeviceDesk.Page page =
        desk.list(
            new DeviceDesk.Query(
                Objects.requireNonNullElse(question.clientId(), ""),
                Optional.ofNullable(question.connected()),
                Objects.requireNonNullElse(question.limit(), DEFAULT_LIMIT),
                Optional.ofNullable(question.cursor()).filter(it -> !it.isBlank())));
    List<DeviceTrouble> troubles = desk.troubles();
    return new Devices(
        page.sessions().stream().map(it -> DeviceView.of(it, troubles)).toList(),
        page.cursor().orElse(null));
  }

  /** One session. */
  @GetMapping("/session")
  DeviceView show(Named named) {
    DeviceDesk desk = desk();
    return DeviceView.of(
        desk.find(named.owner(), named.id()).orElseThrow(named::notFound), desk.troubles());
  }

  /**
   * Closes a session's connection, sends its will, and forgets its filters and what waits for it.
   */
  @Needs(Role.OPERATE)
  @DeleteMapping("/session")
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void end(Named named) {
    if (!desk().end(named.owner(), named.id())) {
      throw named.notFound();
    }
  }

  private DeviceDesk desk() {
    return doors.first().operations().deviceDesk();
  }
}
