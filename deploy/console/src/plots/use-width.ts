/** Tracks the width of an element in whole pixels, so that an SVG can be drawn at its exact size. */
import { useLayoutEffect, useState } from 'preact/hooks'

/** @returns a ref to attach to the element, and its width, which is 0 until the element is on the page. */
export function useWidth<Box extends Element>(): readonly [(element: Box | null) => void, number] {
  const [element, setElement] = useState<Box | null>(null)
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    if (element === null) return
    setWidth(Math.floor(element.getBoundingClientRect().width))
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry!.contentRect.width)))
    observer.observe(element)
    return () => observer.disconnect()
  }, [element])
  return [setElement, width]
}
