/**
 * The routes with which operators view and end the sessions of devices. Start with {@link
 * io.escrowmq.server.rest.devices.DeviceController}.
 */
@NullMarked
package io.escrowmq.server.rest.devices;

import org.jspecify.annotations.NullMarked;
