/** Tests of what is said when no backup can be made. */
package io.escrowmq.node.backup;
