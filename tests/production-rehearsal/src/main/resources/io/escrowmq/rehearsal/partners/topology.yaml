topics:
  python-bank-transfers: {queues: 1, type: FIFO}
  python-bank-booking: {queues: 1}
  python-bank-payment-ended: {queues: 1}
  node-bank-transfers: {queues: 1, type: FIFO}
  node-bank-booking: {queues: 1}
  node-bank-payment-ended: {queues: 1}
  spring-bank-transfers: {queues: 1, type: FIFO}
  spring-bank-booking: {queues: 1}
  spring-bank-payment-ended: {queues: 1}
groups:
  python-bank: {ordered: true}
  python-bank-booking: {}
  python-bank-payment-ended: {}
  node-bank: {ordered: true}
  node-bank-booking: {}
  node-bank-payment-ended: {}
  spring-bank: {ordered: true}
  spring-bank-booking: {}
  spring-bank-payment-ended: {}
permissions:
  python-bank:
    - {resource: 'Topic:python-bank-*', allow: [Pub, Sub]}
    - {resource: 'Group:python-bank*', allow: [Sub]}
    - {resource: 'Topic:EMQ_SAGA', allow: [Pub]}
    - {resource: 'Topic:node-bank-transfers', allow: [Pub]}
    - {resource: 'Topic:node-bank-booking', allow: [Pub]}
    - {resource: 'Topic:spring-bank-transfers', allow: [Pub]}
    - {resource: 'Topic:spring-bank-booking', allow: [Pub]}
  node-bank:
    - {resource: 'Topic:node-bank-*', allow: [Pub, Sub]}
    - {resource: 'Group:node-bank*', allow: [Sub]}
    - {resource: 'Topic:EMQ_SAGA', allow: [Pub]}
    - {resource: 'Topic:python-bank-transfers', allow: [Pub]}
    - {resource: 'Topic:python-bank-booking', allow: [Pub]}
    - {resource: 'Topic:spring-bank-transfers', allow: [Pub]}
    - {resource: 'Topic:spring-bank-booking', allow: [Pub]}
  spring-bank:
    - {resource: 'Topic:spring-bank-*', allow: [Pub, Sub]}
    - {resource: 'Group:spring-bank*', allow: [Sub]}
    - {resource: 'Topic:EMQ_SAGA', allow: [Pub]}
    - {resource: 'Topic:python-bank-transfers', allow: [Pub]}
    - {resource: 'Topic:python-bank-booking', allow: [Pub]}
    - {resource: 'Topic:node-bank-transfers', allow: [Pub]}
    - {resource: 'Topic:node-bank-booking', allow: [Pub]}
