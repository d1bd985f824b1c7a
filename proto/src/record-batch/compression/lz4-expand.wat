;; Decompresses one LZ4 block, 16 bytes at a time. `npm run generate` assembles it; lz4-wasm.ts calls it.
;;
;; A block is a series of sequences. Each has a token with two lengths, then literals, then a match that repeats earlier output.
;; The last sequence has no match. Source: lz4/lz4 doc/lz4_Block_format.md.
;;
;; Invariant: it accepts the blocks that decompressLz4Block in lz4-block.ts accepts, with the same output.
;; Copies may overrun: they read up to 64 bytes past $end and write up to 64 bytes past $limit. Those bytes are not output.
(module
  ;; Pages of 64 KiB: 4 MiB of input, 4 MiB of output, and one page for the frame headers and for overruns.
  (memory (export "memory") 129 129)

  ;; Decompresses [$at, $end) to [$to, $limit). Matches may refer to output from $history on.
  ;; Returns the end of the output, or -1 if the block is malformed or its output would exceed $limit.
  (func (export "expand")
    (param $at i32) (param $end i32) (param $to i32) (param $history i32) (param $limit i32) (result i32)
    (local $token i32) (local $length i32) (local $byte i32) (local $from i32) (local $stop i32)

    (block $broken
      (loop $sequence
        (local.set $token (i32.load8_u (local.get $at)))
        (local.set $at (i32.add (local.get $at) (i32.const 1)))

        ;; Literals. A length of 15 continues in the next bytes, until a byte is less than 255.
        (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
        (if (i32.lt_u (local.get $length) (i32.const 15))
          (then (v128.store (local.get $to) (v128.load (local.get $at))))
          (else
            (loop $more
              (br_if $broken (i32.ge_u (local.get $at) (local.get $end)))
              (local.set $byte (i32.load8_u (local.get $at)))
              (local.set $at (i32.add (local.get $at) (i32.const 1)))
              (local.set $length (i32.add (local.get $length) (local.get $byte)))
              (br_if $more (i32.eq (local.get $byte) (i32.const 255))))
            (br_if $broken (i32.gt_u (i32.add (local.get $at) (local.get $length)) (local.get $end)))
            (br_if $broken (i32.gt_u (i32.add (local.get $to) (local.get $length)) (local.get $limit)))
            (local.set $byte (i32.const 0))
            (loop $copy
              (v128.store
                (i32.add (local.get $to) (local.get $byte))
                (v128.load (i32.add (local.get $at) (local.get $byte))))
              (local.set $byte (i32.add (local.get $byte) (i32.const 16)))
              (br_if $copy (i32.lt_u (local.get $byte) (local.get $length))))))
        (local.set $at (i32.add (local.get $at) (local.get $length)))
        (local.set $to (i32.add (local.get $to) (local.get $length)))
        (if (i32.ge_u (local.get $at) (local.get $end))
          (then
            (br_if $broken (i32.gt_u (local.get $at) (local.get $end)))
            (br_if $broken (i32.gt_u (local.get $to) (local.get $limit)))
            (return (local.get $to))))

        ;; The match: its distance and its length. The length is at least 4; a length of 19 continues in the next bytes.
        (local.set $from (i32.sub (local.get $to) (i32.load16_u (local.get $at))))
        (local.set $at (i32.add (local.get $at) (i32.const 2)))
        (br_if $broken (i32.lt_s (local.get $from) (local.get $history)))
        (local.set $length (i32.add (i32.and (local.get $token) (i32.const 15)) (i32.const 4)))
        (if (i32.eq (local.get $length) (i32.const 19))
          (then
            (loop $more
              (br_if $broken (i32.ge_u (local.get $at) (local.get $end)))
              (local.set $byte (i32.load8_u (local.get $at)))
              (local.set $at (i32.add (local.get $at) (i32.const 1)))
              (local.set $length (i32.add (local.get $length) (local.get $byte)))
              (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
        (local.set $stop (i32.add (local.get $to) (local.get $length)))
        (br_if $broken (i32.gt_u (local.get $stop) (local.get $limit)))

        ;; A match from less than 16 bytes back repeats a pattern. It is doubled until 16 bytes can be copied at once.
        (if (i32.lt_u (i32.sub (local.get $to) (local.get $from)) (i32.const 16))
          (then
            (br_if $broken (i32.eq (local.get $to) (local.get $from)))
            (loop $double
              (v128.store (local.get $to) (v128.load (local.get $from)))
              (local.set $to (i32.add (local.get $to) (i32.sub (local.get $to) (local.get $from))))
              (br_if $double (i32.lt_u (i32.sub (local.get $to) (local.get $from)) (i32.const 16))))))
        (loop $copy
          (v128.store (local.get $to) (v128.load (local.get $from)))
          (v128.store offset=16 (local.get $to) (v128.load offset=16 (local.get $from)))
          (local.set $from (i32.add (local.get $from) (i32.const 32)))
          (local.set $to (i32.add (local.get $to) (i32.const 32)))
          (br_if $copy (i32.lt_u (local.get $to) (local.get $stop))))
        (local.set $to (local.get $stop))
        (br $sequence)))
    (i32.const -1)))
