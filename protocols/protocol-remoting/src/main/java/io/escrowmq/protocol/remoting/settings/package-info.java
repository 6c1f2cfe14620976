/**
 * The operator settings of the remoting protocol. {@code RemotingOptions} declares and documents
 * them, {@code RemotingListeners} adapts them to each listener, and {@code RemotingSettings} holds
 * the parsed values of one listener.
 */
@NullMarked
package io.escrowmq.protocol.remoting.settings;

import org.jspecify.annotations.NullMarked;
