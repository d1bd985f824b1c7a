/** The frame of every plot: a figure whose SVG is drawn at its exact size. */
import type { ComponentChildren, SVGAttributes } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'

interface PlotBox {
  readonly ref: (element: Element | null) => void
  /** In whole pixels; 0 until the plot is on the page. */
  readonly width: number
}

interface PlotProps extends SVGAttributes<SVGSVGElement> {
  readonly box: PlotBox
  readonly height: number
  readonly label?: string
  readonly className?: string
  readonly caption?: ComponentChildren
}

/** Without children, it only reserves its space. Its other attributes go to the SVG. */
export function Plot({ box: { ref, width }, label, className = 'plot', caption, ...svg }: PlotProps) {
  return (
    <figure class={className}>
      {caption}
      <div ref={ref} style={{ height: `${svg.height}px` }}>
        {width > 0 && svg.children && <svg width={width} role="img" aria-label={label} {...svg} />}
      </div>
    </figure>
  )
}

/** Tracks the width of a {@link Plot}. */
export function usePlotBox(): PlotBox {
  const [element, setElement] = useState<Element | null>(null)
  const [width, setWidth] = useState(0)
  useLayoutEffect(() => {
    if (element === null) return
    setWidth(Math.floor(element.getBoundingClientRect().width))
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry!.contentRect.width)))
    observer.observe(element)
    return () => observer.disconnect()
  }, [element])
  return { ref: setElement, width }
}
