/**
 * Delays and drops the packets that are routed to a TUN device, and returns the rest to the kernel. It replaces netem,
 * which not every kernel has.
 *
 * Usage: delay_line.ts DEVICE DELAY_MS LOSS_PERCENT. Prints a line once the device exists, and exits when stdin closes.
 */

const O_RDWR_NONBLOCK = 0o4002, TUNSETIFF = 0x400454can, IFF_TUN_NO_PI = 0x1001, POLLIN = 1;
const MTU_BYTES = 1500;
/** Packets read before the due ones are sent. */
const BATCH_PACKETS = 64;

const libc = Deno.dlopen("libc.so.6", {
  open: { parameters: ["buffer", "i32"], result: "i32" },
  ioctl: { parameters: ["i32", "u64", "buffer"], result: "i32" },
  poll: { parameters: ["buffer", "u32", "i32"], result: "i32" },
  read: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  write: { parameters: ["i32", "buffer", "u32"], result: "i32" },
}).symbols;

function createDevice(name: string): number {
  const encoder = new TextEncoder();
  const fd = libc.open(encoder.encode("/dev/net/tun\0"), O_RDWR_NONBLOCK);
  const ifreq = new Uint8Array(40);
  encoder.encodeInto(name, ifreq);
  new DataView(ifreq.buffer).setUint16(16, IFF_TUN_NO_PI, true);
  if (libc.ioctl(fd, TUNSETIFF, ifreq) < 0) throw new Error(`Cannot create the TUN device ${name}`);
  return fd;
}

/**
 * Spaces the losses of each direction of a connection evenly, from a random start. With independent losses, the rates
 * of two equal transfers of a few megabytes differ by a factor of three.
 */
function lossModel(lossPercent: number): (packet: Uint8Array) => boolean {
  const debts = new Map<number, number>();
  return (packet) => {
    if (lossPercent === 0) return false;
    const ports = new DataView(packet.buffer).getUint32((packet[0] & 0x0f) * 4); // They follow the IPv4 header.
    const debt = (debts.get(ports) ?? Math.random()) + lossPercent / 100;
    debts.set(ports, debt % 1);
    return debt >= 1;
  };
}

function forward(fd: number, { delayMs, lossPercent }: { delayMs: number; lossPercent: number }): void {
  const queue: { dueMs: number; buffer: Uint8Array<ArrayBuffer>; length: number }[] = [];
  const isLost = lossModel(lossPercent);
  const freeBuffers: Uint8Array<ArrayBuffer>[] = [];
  // Two `struct pollfd`. The kernel sets the upper half of the last word when stdin closes.
  const polled = Int32Array.of(fd, POLLIN, 0, POLLIN);
  while (polled[3] === POLLIN) {
    libc.poll(polled, 2, queue.length === 0 ? -1 : Math.max(0, Math.ceil(queue[0].dueMs - performance.now())));
    const nowMs = performance.now();
    for (let count = 0; count < BATCH_PACKETS; count++) {
      const buffer = freeBuffers.pop() ?? new Uint8Array(MTU_BYTES);
      const length = libc.read(fd, buffer, MTU_BYTES);
      if (length > 0 && !isLost(buffer)) queue.push({ dueMs: nowMs + delayMs, buffer, length });
      else freeBuffers.push(buffer);
      if (length <= 0) break;
    }
    while (queue.length > 0 && queue[0].dueMs <= nowMs) {
      const { buffer, length } = queue.shift()!;
      libc.write(fd, buffer, length);
      freeBuffers.push(buffer);
    }
  }
}

const [device, delayMs, lossPercent] = Deno.args;
const fd = createDevice(device);
console.log("ready");
forward(fd, { delayMs: Number(delayMs), lossPercent: Number(lossPercent) });
